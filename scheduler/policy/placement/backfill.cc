#include "scheduler/policy/placement/backfill.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "scheduler/policy/placement/plan.h"
#include "scheduler/policy/placement/selector.h"

namespace xce::sched {
namespace {

// The hosts that are free first. Those that are free at an unknown time come last.
Plan::Slot first_equal(const HostPool& pool, const Demand& asks, const Where& where, int64_t now_ms,
                       int64_t duration_ms) {
  const auto offer = [&](const HostSlot& host, const Demand& part) -> Offer {
    const Need& need = part.need;
    if (!host.could_fit(need)) return {};
    const int64_t start_ms = earliest_on(host, need, now_ms, duration_ms);
    if (start_ms == kNever && host.excludes_repeatedly(need.owner)) return {};
    const uint32_t missing_cpus = need.cpus - std::min(need.cpus, host.free.cpus);
    return {&host, need.tasks, missing_cpus, start_ms == kNever ? kNever : start_ms - now_ms};
  };
  const auto not_before = [&](int64_t time_ms) {
    Selection first = select_hosts(asks, where, each_host(pool, time_ms, offer));
    const int64_t start_ms = first.hosts.empty() ? kNever : later(now_ms, first.cost);
    return Plan::Slot{std::max(start_ms, time_ms), std::move(first.hosts), std::move(first.vacated)};
  };
  Plan::Slot slot = not_before(now_ms);
  const int64_t relaxed_ms = asks.racks.max_racks_until_ms;
  if (relaxed_ms <= now_ms || slot.starts_ms <= relaxed_ms) return slot;
  Plan::Slot relaxed = not_before(relaxed_ms);
  return slot.hosts.empty() || relaxed.starts_ms < slot.starts_ms ? relaxed : slot;
}

// A host that is free early may be reserved by the time the last one is free.
bool meets_a_reservation(const Plan::Slot& slot, const Demand& asks, int64_t duration_ms) {
  if (slot.starts_ms == kNever) return false;
  const int64_t until_ms = later(slot.starts_ms, duration_ms);
  const auto is_reserved = [&](const HostSlot* host, const Need& need) {
    return host->excludes(need, slot.starts_ms, until_ms) != nullptr;
  };
  return std::any_of(slot.hosts.begin(), slot.hosts.end(), [&](const Share& share) { return is_reserved(share.host, asks.need); }) ||
         std::any_of(slot.vacated.begin(), slot.vacated.end(), [&](const HostSlot* host) { return is_reserved(host, asks.vacancy()); });
}

Plan::Slot first_planned(const HostPool& pool, const Demand& asks, const Where& where, int64_t now_ms,
                       int64_t duration_ms) {
  Plan::Slot slot = Plan(pool, now_ms).find_hosts(asks, where, duration_ms, now_ms);
  if (slot.starts_ms != kNever) return slot;
  // A job that fits no gap of a repeating reservation must not keep its hosts idle.
  Selection idle = select_hosts(asks, where, idle_hosts(pool));
  slot = {kNever, std::move(idle.hosts), std::move(idle.vacated)};
  for (const Share& share : slot.hosts)
    if (share.host->excludes_repeatedly(asks.need.owner)) return {};
  return slot;
}

// Names the types of GPU that a job for any type gets if it starts now.
Need with_chosen_gpus(const HostSlot& host, Need need) {
  if (accepts_any_gpu(need) && host.has_mixed_gpus() && host.fits_now(need) &&
      host.free.fraction_ppm_for(need) == 0)
    need.gres = normal_gres(host.free.choose(need));
  return need;
}

// Parts of cards are not returned.
void give_back(const Alloc& alloc, Amounts* amounts) {
  amounts->cpus += alloc.cpus;
  amounts->memory_mb += alloc.memory_mb;
  for (const Gres& held : alloc.gres)
    for (Gres& gres : amounts->gres)
      if (gres.name == held.name && held.fraction_ppm == 0) gres.count += held.count;
}

bool is_among(const std::vector<const JobRecord*>& jobs, const Hold& hold) {
  return std::find(jobs.begin(), jobs.end(), hold.job) != jobs.end();
}

}  // namespace

bool Promise::make(const HostPool& pool, JobId job, const Demand& asks, const Where& where,
                   int64_t now_ms, int64_t duration_ms) {
  Plan::Slot found = asks.shape() != nullptr ? first_planned(pool, asks, where, now_ms, duration_ms)
                                             : first_equal(pool, asks, where, now_ms, duration_ms);
  if (asks.shape() == nullptr && meets_a_reservation(found, asks, duration_ms))
    found = first_planned(pool, asks, where, now_ms, duration_ms);
  if (found.hosts.empty()) return false;
  if (const Need* some = asks.licenses()) {
    const HostProfile licenses(pool.licenses(), now_ms);
    const int64_t from_ms = found.starts_ms == kNever ? now_ms : found.starts_ms;
    const int64_t free_ms = licenses.earliest(*some, from_ms, held_ms(asks.need, duration_ms));
    if (free_ms == kNever) return false;
    const bool is_delayed = free_ms > found.starts_ms;
    found.starts_ms = std::max(found.starts_ms, free_ms);
    if (is_delayed && meets_a_reservation(found, asks, duration_ms)) {
      Plan::Slot other = Plan(pool, now_ms).find_hosts(asks, where, duration_ms, free_ms);
      if (other.starts_ms != kNever) found = std::move(other);
    }
  }
  make(pool, job, asks, {std::move(found.hosts), 0, std::move(found.vacated)}, {}, now_ms,
       found.starts_ms, duration_ms);
  return true;
}

void Promise::make(const HostPool& pool, JobId job, const Demand& asks, Selection hosts,
                   std::vector<const JobRecord*> victims, int64_t now_ms, int64_t time_ms,
                   int64_t duration_ms) {
  job_ = job;
  now_ms_ = now_ms;
  starts_ms_ = time_ms == kNever ? 0 : time_ms;
  victims_ = std::move(victims);
  if (const Need* some = asks.licenses()) set_aside(pool.licenses(), *some, duration_ms);
  for (const Share& share : hosts.hosts) set_aside(*share.host, asks.of(share), duration_ms);
  for (const HostSlot* host : hosts.vacated) spare_[host] = {{}, {}, true};
  unreserved_ms_ = sched::unreserved_ms(hosts, asks, now_ms, duration_ms);
  hosts_ = std::move(hosts.hosts);
}

bool Promise::stays(const Hold& hold) const {
  return (hold.ends_ms == 0 || std::max(hold.ends_ms, now_ms_ + 1) > starts_ms_) &&
         (hold.alloc.host.empty() || !is_among(victims_, hold));  // preemption frees no licenses
}

// What it has beyond the need at that time is for anybody.
void Promise::set_aside(const HostSlot& host, const Need& need, int64_t duration_ms) {
  Spare& spare = spare_[&host];
  spare.is_closed = need.exclusive || starts_ms_ == 0;
  if (spare.is_closed) return;
  spare.amounts = host.total;
  spare.unreserved = {host, need.owner, starts_ms_, later(starts_ms_, duration_ms)};
  for (const auto& [id, hold] : host.holds) {
    if (!stays(hold)) continue;
    spare.amounts.take(hold.alloc);
    spare.unreserved.take(hold.owner, hold.alloc.cpus);
  }
  spare.amounts.take(need);
  spare.unreserved.take(need.owner, need.cpus);
}

bool Promise::ends_in_time(int64_t ends_ms) const {
  return ends_ms != 0 && ends_ms <= std::max(starts_ms_, unreserved_ms_);
}

bool Promise::permits(const HostSlot& host, const Need& need, int64_t ends_ms,
                      const std::vector<const JobRecord*>& victims) const {
  auto it = spare_.find(&host);
  if (it == spare_.end()) return true;
  if (ends_in_time(ends_ms)) return true;
  if (it->second.is_closed || need.exclusive || need.all_memory) return false;
  const auto has_room = [&](const Spare& spare) {
    return spare.amounts.fits(need, host.free.card_for(need)) &&
           (need.gres.empty() || !host.has_mixed_gpus() ||
            spare.amounts.fits(with_chosen_gpus(host, need))) &&
           spare.unreserved.has_room(need.owner, need.cpus);
  };
  if (victims.empty()) return has_room(it->second);
  Spare more = it->second;
  for (const auto& [id, hold] : host.holds) {
    if (!is_among(victims, hold) || !stays(hold)) continue;
    give_back(hold.alloc, &more.amounts);
    more.unreserved.take(hold.owner, -int64_t{hold.alloc.cpus});
  }
  return has_room(more);
}

void Promise::use(const HostSlot& host, const Need& need, int64_t ends_ms) {
  auto it = spare_.find(&host);
  if (it == spare_.end()) return;
  if (ends_in_time(ends_ms)) return;
  it->second.amounts.take(with_chosen_gpus(host, need), host.free.card_for(need));
  it->second.unreserved.take(need.owner, need.cpus);
}

}  // namespace xce::sched
