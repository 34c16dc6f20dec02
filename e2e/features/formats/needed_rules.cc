#include "e2e/features/formats/needed_rules.h"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <stdexcept>
#include <utility>

#include "controller/state/state.h"
#include "e2e/features/formats/recorded_log.h"

namespace xce {
namespace {

const state::Rule* rule_without_history = nullptr;

}  // namespace

bool state::Rule::holds_at(ClusterVersion version) const {
  return version >= since() || this == rule_without_history;
}

namespace formats {

std::vector<NamedRule> recorded_rules() {
  std::vector<NamedRule> rules = all_rules();
  const auto is_newer = [](const NamedRule& each) {
    return each.rule->since() > state::kVersion07;
  };
  rules.erase(std::remove_if(rules.begin(), rules.end(), is_newer), rules.end());
  return rules;
}

std::vector<std::filesystem::path> logs_in(const std::filesystem::path& folder) {
  std::vector<std::pair<size_t, std::filesystem::path>> sized;
  for (const auto& file : std::filesystem::directory_iterator(folder))
    sized.emplace_back(file.file_size(), file.path());
  std::sort(sized.begin(), sized.end());
  std::vector<std::filesystem::path> logs;
  logs.reserve(sized.size());
  for (auto& [size, path] : sized) logs.push_back(std::move(path));
  return logs;
}

// The child writes one byte for each log that it has replayed without a difference.
std::optional<std::filesystem::path> first_log_that_needs(
    const state::Rule& rule, const std::vector<std::filesystem::path>& logs) {
  std::array<int, 2> ends{};
  if (pipe(ends.data()) != 0) throw std::runtime_error("cannot create a pipe");
  const pid_t child = fork();
  if (child < 0) throw std::runtime_error("cannot fork");
  if (child == 0) {
    rule_without_history = &rule;
    [&]() noexcept {
      for (const std::filesystem::path& log : logs) {
        state::State state;
        if (!replay(read_log(log), &state).empty() || write(ends[1], "", 1) != 1) return;
      }
    }();
    _exit(0);
  }
  close(ends[1]);
  size_t unchanged = 0;
  for (char byte = 0; read(ends[0], &byte, 1) == 1;) ++unchanged;
  close(ends[0]);
  waitpid(child, nullptr, 0);
  if (unchanged == logs.size()) return std::nullopt;
  return logs[unchanged];
}

}  // namespace formats
}  // namespace xce
