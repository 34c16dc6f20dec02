#include "frontend/launch/older_workers.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "libxce/base/status_macros.h"
#include "libxce/model/worker_release.h"

namespace xce::cli {
namespace {

constexpr ClusterVersion kStepOptionsVersion = 4;

// The options that xce_step gained in that release, and the options of srun that they serve.
constexpr std::pair<const char*, const char*> kNewerStepOptions[] = {
    {"--limits=", "--propagate"},       {"--cpu-bind=", "--cpu-bind"},
    {"--gpu-bind=", "GPU binding"},     {"--order=", "this --distribution"},
    {"--prolog=", "--task-prolog"},     {"--epilog=", "--task-epilog"},
    {"--keep-sizes", "--preserve-env"},
};

WorkerRelease release_for_step(const JobSpec& step) {
  if (const WorkerRelease release = worker_release_for(step); release.version != 0) return release;
  for (const std::string& argument : step.body->args) {
    if (argument == "--") break;
    for (const auto& [prefix, option] : kNewerStepOptions)
      if (absl::StartsWith(argument, prefix)) return {kStepOptionsVersion, option};
  }
  return {};
}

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

const HostAttrs* first_too_old(const std::vector<Host>& hosts, const std::set<std::string>& among,
                               const WorkerRelease& release) {
  for (const Host& host : hosts)
    if (among.count(host.attrs.name) != 0 && !release.is_met_by(host.attrs)) return &host.attrs;
  return nullptr;
}

}  // namespace

absl::StatusOr<JobSpec> fit_to_workers(
    JobSpec step, const Job& job,
    absl::FunctionRef<absl::StatusOr<std::vector<Host>>()> list_hosts) {
  WorkerRelease needed = release_for_step(step);
  const std::string limits = take_hindering_limits(&step);
  if (needed.version == 0 && limits.empty()) return step;

  ASSIGN_OR_RETURN(const std::vector<Host> hosts, list_hosts());
  const std::set<std::string> of_step(step.step->hosts.begin(), step.step->hosts.end());
  if (const HostAttrs* const old = first_too_old(hosts, of_step, needed))
    return absl::InvalidArgumentError(absl::StrCat(
        "host ", old->name, " runs release ", old->version, ", but release ",
        version_text(needed.version), " is required for ", needed.options, "; upgrade its worker"));
  if (!limits.empty() && first_too_old(hosts, of_step, {kStepOptionsVersion}) == nullptr) {
    JobBody body = *step.body;
    body.args.insert(body.args.begin(), "--limits=" + limits);
    step.body = std::make_shared<const JobBody>(std::move(body));
    needed.version = std::max(needed.version, kStepOptionsVersion);
  }
  std::set<std::string> of_job;
  for (const Alloc& alloc : job.allocs) of_job.insert(alloc.host);
  if (first_too_old(hosts, of_job, needed) != nullptr) {
    Step pinned = *step.step;
    pinned.movable = false;
    step.step = std::make_shared<const Step>(std::move(pinned));
  }
  return step;
}

}  // namespace xce::cli
