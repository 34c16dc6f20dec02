#include "scheduler/policy/round/sieve.h"

#include <algorithm>

namespace xce::sched {
namespace {

// A turn costs about as much as a look at this number of hosts, which promises need.
constexpr size_t kHostsPerTurn = 32;

bool any_covers(const std::vector<HostSize>& sizes, const HostSize& need) {
  return std::any_of(sizes.begin(), sizes.end(),
                     [&need](const HostSize& size) { return size.covers(need); });
}

}  // namespace

bool lacks_free_room(const HostPool& pool, const ClassKey& key) {
  return key.is_plain() &&
         !any_covers(pool.largest_free_sizes(), {key.need.cpus, key.need.memory_mb});
}

Sieve::Sieve(View* view, const RoundLimits& limits, const PreemptionRights& rights,
             const Guarantees& guarantees, Schedule* schedule)
    : view_(*view),
      limits_(limits),
      rights_(rights),
      guarantees_(guarantees),
      schedule_(*schedule),
      next_measure_(view->hosts().usable_hosts() / kHostsPerTurn + 1) {}

bool Sieve::note_futile_turn(const ClassKey& key) {
  return key.is_plain() && ++futile_turns_ >= next_measure_;
}

void Sieve::measure() {
  // The interval doubles, so that a sieve that rules out nothing costs little.
  next_measure_ = 2 * futile_turns_;
  free_ = view_.hosts().largest_free_sizes();
  open_.clear();
  for (const auto& [id, booking] : view_.pool_bookings()) {
    if (const JobRecord* const job = view_.find(id)) {
      job->each_key([this](const ClassKey& key) { booked_.insert(line_of(key)); });
    }
  }
}

bool Sieve::could_get_host(const ClassKey& key, const HostSize& size) {
  if (any_covers(free_, size)) return true;
  const auto [open, is_new] = open_.try_emplace(key.queue);
  if (is_new) open->second = schedule_.sizes_open_to_promise(key);
  return any_covers(open->second, size);
}

// The effects that are the same for all plain classes of a line.
bool Sieve::line_has_effect(const ClassKey& key, int64_t eligible_ms) const {
  // The first job that finds its queue full stops the later ones from keeping limits.
  const Queue* const queue = view_.queue(key.queue);
  return (queue != nullptr && queue->max_running != 0) || booked_.count(line_of(key)) != 0 ||
         (limits_.preempt && rights_.can_preempt({0, &key})) ||
         schedule_.kept_quotas().may_add(key, eligible_ms);
}

bool Sieve::rules_out(const ClassKey& key, int64_t eligible_ms) {
  const auto is_kept = [](const Guarantee& /*guarantee*/) { return false; };
  return key.is_plain() && !could_get_host(key, {key.need.cpus, key.need.memory_mb}) &&
         !line_has_effect(key, eligible_ms) && guarantees_.claim_of(key, is_kept).account == 0;
}

bool Sieve::rules_out(const ClassKey& key, const LineBounds& line) {
  const auto could_fit = [&](const HostSize& size) { return could_get_host(key, size); };
  return line.is_plain && std::none_of(line.smallest.begin(), line.smallest.end(), could_fit) &&
         !line_has_effect(key, line.least.eligible_ms) &&
         guarantees_.rooms_of(key.account).most_depth(line) == 0;
}

}  // namespace xce::sched
