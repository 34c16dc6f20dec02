#include "e2e/sim/planning/rivals.h"

#include "absl/algorithm/container.h"

namespace xce::planning {
namespace {

bool share_a_guarantee(const Rules& rules, const Waiter& a, const Waiter& b) {
  return absl::c_any_of(rules.accounts_of(a), [&](const Association* account) {
    return Rules::guarantee_ppm(a, *account) != 0 && rules.is_in(b, *account);
  });
}

}  // namespace

bool is_claimant(const Claimants& claimants, const Job& job) {
  return claimants.lower_bound(job.id) != claimants.lower_bound(job.id + job.tasks);
}

std::optional<OwedRoom> room_owed_to(const Situation& now, const Waiter& job,
                                     const Claimants& claimants) {
  if (now.exempts(Exemption::kNotExamined, !job.is_examined) || job.usable_hosts.none() ||
      now.exempts(Exemption::kRoomIsMade, is_claimant(claimants, *job.job)) ||
      now.exempts(Exemption::kKeptLimit, now.may_be_kept_from(job)))
    return std::nullopt;
  const auto goes_before = [&](const Waiter& other) {
    return is_claimant(claimants, *other.job) || (&other < &job && now.may_take_room(other));
  };
  // Room that is made for another job uses up their guarantee, and this one then loses its place.
  const bool may_fall_back = absl::c_any_of(now.line, [&](const Waiter& other) {
    return goes_before(other) && share_a_guarantee(now.rules, job, other);
  });
  OwedRoom room{now.world};
  if (!now.exempts(Exemption::kGuarantee, may_fall_back)) room.claim = now.claim_to_preempt(job);
  for (const Waiter& other : now.line) {
    if (&other == &job || !(goes_before(other) || (may_fall_back && other.usable_hosts.any())))
      continue;
    if (now.exempts(Exemption::kNoBackfill, now.site.order.backfill == SiteOrder::kNone) ||
        now.exempts(Exemption::kKeptLimit, now.rules.share_a_limit(other, job) ||
                                               (other.licenses() != 0 && job.licenses() != 0)))
      return std::nullopt;
    room.is_first = false;
    room.world.avoided |= other.usable_hosts;
  }
  if (now.exempts(Exemption::kPromisedHosts, (job.usable_hosts & ~room.world.avoided).none()))
    return std::nullopt;
  return room;
}

}  // namespace xce::planning
