#include "e2e/sim/fault_sim/system/join_checks.h"

#include <utility>
#include <variant>

#include "absl/algorithm/container.h"

namespace xce::sim {

void JoinChecks::applied(uint64_t term, const Entry& entry, const state::Applied& applied) {
  if (std::exchange(term_, term) != term) joined_.clear();
  for (size_t i = 0; i < entry.commands.size(); ++i) {
    if (applied.results[i].status != 0 || absl::c_linear_search(applied.repeated, i)) continue;
    const Op& op = entry.commands[i].op;
    if (const auto* const join = std::get_if<Join>(&op)) joined_.insert(join->host.name);
    if (const auto* const starts = std::get_if<Dispatches>(&op))
      check_starts(*starts, applied.results[i], applied);
  }
  scene_.awaited_hosts = absl::c_count_if(scene_.state.hosts(), [this](const auto& host) {
    return host.second.state == HostState::kUp && joined_.count(host.first) == 0;
  });
}

// The repetition of a start succeeds too, but has no event.
void JoinChecks::check_starts(const Dispatches& starts, const Result& result,
                              const state::Applied& applied) {
  for (size_t i = 0; i < starts.items.size(); ++i) {
    const Dispatch& start = starts.items[i];
    const auto is_placed = [&start](const Event& event) {
      const auto* const job = std::get_if<Job>(&event);
      return job != nullptr && job->id == start.job && job->state == JobState::kStarting;
    };
    if (result.item_status[i] != 0 || absl::c_none_of(applied.events, is_placed)) continue;
    for (const Alloc& alloc : start.allocs)
      if (joined_.count(alloc.host) == 0)
        scene_.findings.broken(Rule::kJoinedHost, "job ", start.job, " starts on ", alloc.host,
                               ", which has not joined the primary of term ", term_);
  }
}

}  // namespace xce::sim
