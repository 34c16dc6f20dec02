#include "scheduler/policy/claims/overdue.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "scheduler/policy/limits/idle_cluster.h"

namespace xce::sched {
namespace {

bool limits_a_sum(const View& view, const Holder& holder, const Quota& quota) {
  return std::any_of(std::begin(kRunningQuotaFields), std::end(kRunningQuotaFields),
                     [&](QuotaField field) { return quota.*field != 0; }) ||
         !view.rules().gres_limits(holder).empty();
}

// Running jobs that end early also return what they have reserved of a budget.
bool may_pass(const Limit& limit) {
  return limit.passes_with_time() ||
         (limit.of == Limit::kBudget && limit.needed_s != 0 &&
          saturating_add(limit.used_s, limit.needed_s) <= saturating_multiply(limit.most, 60));
}

const Use& nothing_runs(const Holder& /*holder*/, Use* scratch) { return *scratch; }

// The holders under which the job would be the first overdue one.
std::vector<Holder> free_holders(const View& view, const ClaimTable& claims, const ClassKey& key,
                                 int64_t eligible_ms, NameId only_against) {
  std::vector<Holder> holders;
  if (view.now_ms() - eligible_ms < view.overdue_after_ms()) return holders;
  const auto is_earlier = [only_against](const Claim* claim) {
    // A job within that guarantee may itself have passed the one that asks.
    if (only_against != 0 && claim->entitlement.account == only_against) return false;
    return claim->kind == Claim::kLimits &&
           (claim->only_against == 0 || claim->only_against == only_against);
  };
  view.each_holder(key, [&](const Holder& holder, const Quota& quota) {
    const ClaimTable::Claims& all = claims.under(holder);
    if (limits_a_sum(view, holder, quota) && std::none_of(all.begin(), all.end(), is_earlier)) {
      holders.push_back(holder);
    }
  });
  return holders;
}

}  // namespace

bool may_claim_limits(const View& view, const ClaimTable& claims, const ClassKey& key,
                      int64_t eligible_ms) {
  return !free_holders(view, claims, key, eligible_ms, 0).empty();
}

std::optional<Claim> overdue_claim(const View& view, const ClaimTable& claims, const Candidate& job,
                                   NameId only_against, size_t* work) {
  const ClassKey& key = *job.key;
  std::vector<Holder> holders = free_holders(view, claims, key, job.eligible_ms, only_against);
  if (holders.empty()) return std::nullopt;
  const std::vector<Limit> limits = limits_of(view, key);
  const bool waits_only_for_budget =
      !limits.empty() &&
      std::none_of(limits.begin(), limits.end(), std::mem_fn(&Limit::passes_with_time));
  if (waits_only_for_budget || !std::all_of(limits.begin(), limits.end(), may_pass)) {
    return std::nullopt;
  }
  // A job that waits for a reservation to end could not use its part until then.
  const Selection hosts = fit_on({nothing_runs}, view, key, view.where(key), work).hosts;
  if (hosts.hosts.empty()) return std::nullopt;
  JobUse use = use_on(view, key, hosts.hosts);
  use.reserved_s = {};
  for (std::string& name : use.host_names) name.insert(0, "for ");  // it may get any others

  Claim claim = make_claim(view, Claim::kLimits, job, {{}, {}, view.now_ms(), kNever});
  claim.holders = std::move(holders);
  claim.use = std::make_shared<const JobUse>(std::move(use));
  claim.only_against = only_against;
  return claim;
}

bool is_behind_overdue_job(const View& view, const ClaimTable& claims, const Candidate& job) {
  const auto is_earlier = [&job](const Claim* claim) {
    return claim->kind == Claim::kLimits && claim->job != job.id && claim->turn <= job.turn;
  };
  return any_holder(view, *job.key, [&](const Holder& holder, const Quota& /*quota*/) {
    return std::any_of(claims.under(holder).begin(), claims.under(holder).end(), is_earlier);
  });
}

}  // namespace xce::sched
