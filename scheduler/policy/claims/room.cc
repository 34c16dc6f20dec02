#include "scheduler/policy/claims/room.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "scheduler/policy/hosts/unreserved_cpus.h"

namespace xce::sched {

Room::Room(const HostSlot& host, const ClaimTable& claims, JobId id, int64_t time_ms,
           int64_t until_ms)
    : host_(&host), time_ms_(time_ms), until_ms_(until_ms) {
  holds_.reserve(host.holds.size());
  for (const auto& [holder, hold] : host.holds)
    if (holder != id && !is_gone_by(hold, time_ms)) holds_.push_back({holder, &hold});
  JobId last = id;  // a job uses only one of its claims
  for (const HostClaim& each : claims.on(host)) {
    const Claim& claim = *each.claim;
    if (!claim.is_firm() || claim.job == id || claim.from_ms > time_ms) continue;
    if (std::exchange(last, claim.job) == claim.job) continue;
    claims_.push_back(&each.need);
    claimed_whole_ = claimed_whole_ || each.need.exclusive;
    for (const JobId victim : claim.victims) remove(victim);
  }
}

std::vector<Room::Victim> Room::candidates(const LossOf& loss_of) const {
  std::vector<Victim> all;
  for (const Held& held : holds_) {
    const JobRecord* const job = held.hold->job;
    if (job == nullptr) continue;
    if (const std::optional<Loss> loss = loss_of(*job)) all.push_back({job, *loss});
  }
  return all;
}

// Takes victims until the need fits, then spares those that turn out not to be needed.
std::optional<Room::Eviction> Room::evict_in_order(const Need& need,
                                                   const std::vector<Victim>& order) const {
  std::set<JobId> victims;
  size_t taken = 0;
  for (; !fits(need, victims); ++taken) {
    if (taken == order.size()) return std::nullopt;
    victims.insert(order[taken].job->id);
  }
  Eviction eviction;
  while (taken > 0) {
    const Victim& victim = order[--taken];
    victims.erase(victim.job->id);
    if (fits(need, victims)) continue;
    victims.insert(victim.job->id);
    eviction.victims.push_back(victim.job);
    eviction.lost_work += victim.loss.work;
  }
  return eviction;
}

// Finding the cheapest set is a knapsack problem. This takes the better of two greedy answers: the
// jobs that lose the least per unit, and those that lose the least in all.
std::optional<Room::Eviction> Room::make_room(const Need& need, const LossOf& loss_of) const {
  if (!host_->could_fit(need)) return std::nullopt;
  if (fits(need, {})) return Eviction{};
  std::vector<Victim> order = candidates(loss_of);
  std::optional<Eviction> best;
  for (const auto measure : {&Loss::unsaved_ms, &Loss::work}) {
    std::sort(order.begin(), order.end(), [measure](const Victim& a, const Victim& b) {
      return std::tie(a.loss.queue_priority, a.loss.harm, a.loss.*measure, b.job->id) <
             std::tie(b.loss.queue_priority, b.loss.harm, b.loss.*measure, a.job->id);
    });
    std::optional<Eviction> found = evict_in_order(need, order);
    if (!found) break;
    if (!best || found->lost_work < best->lost_work) best = std::move(found);
  }
  return best;
}

uint32_t Room::tasks(const Demand& asks, const LossOf& loss_of) const {
  std::set<JobId> victims;
  for (const Victim& victim : candidates(loss_of)) victims.insert(victim.job->id);
  return largest(asks.tasks_in(host_->total, host_->total, true),
                 [&](uint32_t number) { return fits(asks.of(number), victims); });
}

void Room::remove(JobId id) {
  holds_.erase(std::remove_if(holds_.begin(), holds_.end(),
                              [id](const Held& held) { return held.id == id; }),
               holds_.end());
}

std::vector<Gres> Room::choose(const Need& need) const {
  Amounts free = host_->total;
  for (const Held& held : holds_) free.take(held.hold->alloc);
  for (const Need* const claim : claims_) free.take(*claim);
  return free.choose(need);
}

bool Room::fits(const Need& need, const std::set<JobId>& victims) const {
  if (claimed_whole_ || (need.exclusive && !claims_.empty())) return false;
  Amounts free = host_->total;
  UnreservedCpus unreserved(*host_, need.owner, time_ms_, until_ms_);
  for (const Held& held : holds_) {
    if (victims.count(held.id) > 0) continue;
    if (need.exclusive || held.hold->exclusive) return false;
    free.take(held.hold->alloc);
    unreserved.take(held.hold->owner, held.hold->alloc.cpus);
  }
  for (const Need* const claim : claims_) {
    free.take(*claim);
    unreserved.take(claim->owner, claim->cpus);
  }
  return has_room(need, free, host_->total, true) && unreserved.has_room(need.owner, need.cpus);
}

}  // namespace xce::sched
