#include "frontend/launch/step_limits.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace xce::cli {
namespace {

// Whether xce_step might be unable to run `tasks` tasks under a limit such as "NOFILE=64".
bool hinders_step(const std::string& limit, uint64_t tasks) {
  const std::pair<std::string, std::string> parts = absl::StrSplit(limit, '=');
  const std::string& name = parts.first;
  uint64_t value = 0;
  if (!absl::SimpleAtoi(parts.second, &value)) return false;  // unlimited
  if (name == "NOFILE") return value < 256 + 6 * tasks;
  if (name == "NPROC") return value < 1024 + tasks;
  if (name == "STACK") return value < (uint64_t{1} << 20);
  return name != "CORE" && name != "MEMLOCK" && name != "RSS";
}

// Removes those limits from the step and returns them.
std::string take_hindering_limits(JobSpec* step) {
  uint32_t most_tasks = 1;
  for (const uint32_t tasks : step->step->tasks) most_tasks = std::max(most_tasks, tasks);
  JobOptions options = step->options;
  const std::vector<std::string> limits =
      absl::StrSplit(options.resource_limits, ',', absl::SkipEmpty());
  options.resource_limits.clear();
  std::string taken;
  for (const std::string& limit : limits) {
    std::string& to = hinders_step(limit, most_tasks) ? taken : options.resource_limits;
    absl::StrAppend(&to, to.empty() ? "" : ",", limit);
  }
  step->options = std::move(options);
  return taken;
}

}  // namespace

void move_tight_limits_to_tasks(JobSpec* step) {
  const std::string limits = take_hindering_limits(step);
  if (limits.empty()) return;
  JobBody body = *step->body;
  body.args.insert(body.args.begin(), "--limits=" + limits);
  step->body = std::make_shared<const JobBody>(std::move(body));
}

}  // namespace xce::cli
