#include "e2e/sim/planning/promise_checks.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace xce::planning {
namespace {

using IsVictim = std::function<bool(const Tenant&)>;
// Gets the cluster at some time, the same without the victims, and the hosts.
using Accepts = std::function<bool(const World& later, const World& left, const Placement&)>;

// The first time at which the job has accepted hosts, if it preempts these jobs.
// It starts only after their grace periods, which must not push it into a reservation.
int64_t earliest_room_ms(const Situation& now, const World& world, const Waiter& job,
                         const IsVictim& is_victim, const Accepts& accepts) {
  std::set<int64_t> times = times_of_ends(world), delays_ms = {0};
  std::map<JobId, int64_t> preemptible_ms;
  for (const Tenant& other : world.tenants) {
    if (!is_victim(other)) continue;
    const bool starts_now = other.job->state == JobState::kPending;
    const int64_t time_ms =
        now.rules.preemptible_ms(other) + (starts_now ? world.time_ms - other.job->start_ms : 0);
    times.insert(preemptible_ms[other.id] = std::max(world.time_ms, time_ms));
    delays_ms.insert(other.grace_ms());
  }
  for (const int64_t time_ms : times) {
    const World later = world.at(time_ms);
    for (const int64_t delay_ms : delays_ms) {
      World left = later.without_tenants();
      for (const Tenant& other : later.tenants)
        if (const auto due = preemptible_ms.find(other.id);
            due == preemptible_ms.end() || due->second > time_ms || other.grace_ms() > delay_ms)
          left.tenants.push_back(other);
      const auto is_accepted = [&](const Placement& hosts) { return accepts(later, left, hosts); };
      if (absl::c_any_of(placements(left, job, delay_ms), is_accepted)) return time_ms;
    }
  }
  return kNoTime;
}

// The latest time that the promise can have, if it counts only on the victims that are certain.
int64_t promised_ms(const Situation& now, const Waiter& job, const OwedRoom& room) {
  const bool counts_on_victims =
      room.is_first || now.site.order.backfill != SiteOrder::kConservative;
  const auto is_victim = [&](const Tenant& other) {
    return counts_on_victims && !other.is_leaving && !now.rules.has_guarantee(other) &&
           now.rules.may_preempt(job, room.claim, other);
  };
  const auto is_covered = [&](const World& later, const World&, const Placement& hosts) {
    return has_licenses(later, job) &&
           now.rules.covers_after(now.world, job.is_limited ? later : now.world, job, hosts);
  };
  const int64_t time_ms = earliest_room_ms(now, room.world, job, is_victim, is_covered);
  if (!job.is_limited) return time_ms;
  if (!job.outwaits_limit) return kNoTime;
  // It has a promise only if the limit is free by the earliest time at which it could have hosts.
  const auto may_be_victim = [&](const Tenant& other) { return now.might_preempt(job, other); };
  const auto has_any = [&](const World&, const World& left, const Placement&) {
    return has_licenses(left, job);
  };
  return time_ms == earliest_room_ms(now, now.world, job, may_be_victim, has_any) ? time_ms
                                                                                  : kNoTime;
}

// Whether its limits cover hosts that it could get at once if they were idle.
bool has_unreserved_hosts(const Situation& now, const Waiter& job) {
  if (job.reserved_until_ms != now.world.time_ms) return false;
  return (!job.may_be_limited && !now.has_pool) ||
         absl::c_any_of(placements(now.world.without_tenants(), job), [&](const Placement& hosts) {
           return now.rules.covers(job.is_limited ? now.world.without_tenants() : now.world, job,
                                   hosts);
         });
}

// Returns what the start takes from the job, or null.
const char* broken_promise(const Situation& now, const Waiter& job, const OwedRoom& room,
                           const Tenant& started) {
  const int64_t before_ms = promised_ms(now, job, room);
  if (before_ms == kNoTime) {
    now.exempts(Exemption::kNoTimeLimit, !job.is_limited);
    return nullptr;
  }
  World after = now.world;
  for (Tenant& other : after.tenants)
    if (other.is_leaving) other.end_ms = other.gone_ms;
  after.tenants.push_back(started);
  const Association* const claim = now.rules.has_guarantee(job)
                                       ? now.rules.claim_of(now.world, job, now.least_size_ppm(job))
                                       : nullptr;
  const auto is_victim = [&](const Tenant& other) {
    return now.rules.may_preempt(job, claim, other);
  };
  const auto is_covered = [&](const World&, const World& left, const Placement& hosts) {
    return has_licenses(left, job) && now.rules.broken_limit(left, job, hosts, 10).empty();
  };
  if (earliest_room_ms(now, after, job, is_victim, is_covered) <= before_ms) return nullptr;
  const auto any_hosts = [&](const World&, const World& left, const Placement&) {
    return has_licenses(left, job);
  };
  if (earliest_room_ms(now, after, job, is_victim, any_hosts) <= before_ms)
    return "uses up a promised limit";
  return now.might_preempt(job) ? "delays a promised preemption" : "breaks a promise";
}

}  // namespace

void check_promises(const Situation& now, const Tenant& started, const Claimants& claimants,
                    Findings* findings) {
  for (const Waiter& job : now.line) {
    if (job.job == started.job && job.queue == started.queue) break;
    if (job.job == started.job) continue;
    const std::optional<OwedRoom> room = room_owed_to(now, job, claimants);
    if (!room || now.exempts(Exemption::kBehindReservation, !has_unreserved_hosts(now, job)))
      continue;
    if (const char* const kind = broken_promise(now, job, *room, started))
      findings->push_back({kind, absl::StrCat("job ", started.id, " passes job ", job.id)});
  }
}

}  // namespace xce::planning
