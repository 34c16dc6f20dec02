#include "scheduler/policy/preempt/loss.h"

#include <algorithm>

namespace xce::sched {
namespace {

// What a restart costs besides the lost work: one billing unit for a minute.
constexpr double kRestartWork = 60'000;
constexpr double kMostWork = 1e14;  // leaves room for sums

int64_t harm_of(const Guarantees& guarantees, const JobRecord& victim) {
  return (guarantees.falls_short_without(victim) ? 1 : 0) + (victim.restarts ? 0 : 2);
}

}  // namespace

Loss loss_of(const View& view, const Guarantees& guarantees, const JobRecord& victim,
             int64_t time_ms, size_t hosts) {
  const Queue* const queue = view.queue(victim.key.queue);
  const int64_t saved_ms = std::max({victim.placed_ms, victim.start_ms, victim.checkpoint_ms});
  const int64_t unsaved_ms = std::max<int64_t>(time_ms - saved_ms, 0) + 1;
  const double units = victim.charged_units != 0
                           ? victim.charged_units
                           : view.usage().units(victim.key.queue, victim.footprint());
  const size_t parts = std::max<size_t>(std::min(hosts, victim.allocs.size()), 1);
  const double work = (static_cast<double>(unsaved_ms) * std::max(units, 1.0) + kRestartWork) /
                      static_cast<double>(parts);
  return {queue == nullptr ? 0 : queue->priority, harm_of(guarantees, victim), unsaved_ms,
          static_cast<int64_t>(std::clamp(work, 1.0, kMostWork))};
}

}  // namespace xce::sched
