#include "scheduler/policy/pass/sieve.h"

#include <algorithm>

#include "scheduler/policy/claims/overdue.h"

namespace xce::sched {
namespace {

// A turn costs about as much as examining this number of hosts, which promises need.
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

Sieve::Sieve(PassState* state)
    : view_(state->view),
      rights_(state->rights),
      guarantees_(state->guarantees()),
      schedule_(state->schedule),
      next_measure_(view_.hosts().usable_hosts() / kHostsPerTurn + 1) {}

bool Sieve::note_futile_turn(const ClassKey& key) {
  return key.is_plain() && ++futile_turns_ >= next_measure_;
}

void Sieve::measure() {
  // The interval doubles, so that a sieve that rules out nothing costs little.
  next_measure_ = 2 * futile_turns_;
  free_ = view_.hosts().largest_free_sizes();
  open_.clear();
  const auto add_lines = [this](JobId id) {
    const JobRecord* const job = view_.find(id);
    if (job == nullptr || schedule_.claims().has(id)) return;
    job->each_key([this](const ClassKey& key) { claiming_.insert(line_of(key)); });
  };
  claiming_.clear();
  for (const JobId id : schedule_.later_hosts().awaiting_jobs()) add_lines(id);
  for (const auto& [id, claim] : view_.claims()) add_lines(id);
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
  return (queue != nullptr && queue->max_running != 0) || claiming_.count(line_of(key)) != 0 ||
         rights_.can_preempt({0, &key}) ||
         may_claim_limits(view_, schedule_.claims(), key, eligible_ms);
}

bool Sieve::rules_out(const ClassKey& key, int64_t eligible_ms) {
  const auto is_kept = [](const Guarantee& /*guarantee*/) { return false; };
  return key.is_plain() && !could_get_host(key, {key.need.cpus, key.need.memory_mb}) &&
         !line_has_effect(key, eligible_ms) &&
         guarantees_.entitlement_of(key, is_kept).account == 0;
}

bool Sieve::rules_out(const ClassKey& key, const LineBounds& line) {
  const auto could_fit = [&](const HostSize& size) { return could_get_host(key, size); };
  return line.is_plain && std::none_of(line.smallest.begin(), line.smallest.end(), could_fit) &&
         !line_has_effect(key, line.least.eligible_ms) &&
         guarantees_.rooms_of(key.account).most_depth(line) == 0;
}

}  // namespace xce::sched
