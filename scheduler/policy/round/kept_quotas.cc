#include "scheduler/policy/round/kept_quotas.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "scheduler/policy/round/idle_cluster.h"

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

}  // namespace

bool KeptQuotas::has_overdue_job(const Holder& holder, NameId passing_account) const {
  const auto is_overdue = [passing_account](const Kept& one) {
    // A job within that guarantee may itself have passed the one that asks.
    if (passing_account != 0 && one.claimed_account == passing_account) return false;
    return one.is_overdue && (one.passing_account == 0 || one.passing_account == passing_account);
  };
  const auto kept = kept_.find(holder);
  return kept != kept_.end() && std::any_of(kept->second.begin(), kept->second.end(), is_overdue);
}

// Null if the job could not use it.
std::shared_ptr<const JobUse> KeptQuotas::part_for(const Candidate& job, bool is_passed) {
  // A job is judged again when another one passes it, because starts may have filled its limit.
  const KeptClaims* const kept = sweep_.recall(job, SweepPart::kLooks);
  if (kept != nullptr && (kept->part_of_limits != nullptr || !is_passed)) {
    return kept->part_of_limits;
  }
  const ClassKey& key = *job.key;
  const std::vector<Limit> limits = limits_of(view_, key);
  if (!std::all_of(limits.begin(), limits.end(), may_pass)) return {};
  // A budget alone keeps nothing.
  if (!limits.empty() &&
      std::none_of(limits.begin(), limits.end(), std::mem_fn(&Limit::passes_with_time))) {
    return {};
  }
  // A job that waits for a reservation to end could not use its part until then.
  const Selection hosts = fit_on({nothing_runs}, view_, key, view_.where(key), &looks_).hosts;
  if (hosts.hosts.empty()) return {};
  JobUse use = use_on(view_, key, hosts.hosts);
  use.reserved_s = {};
  for (std::string& name : use.host_names) name.insert(0, "for ");  // it may get any others
  return std::make_shared<const JobUse>(std::move(use));
}

// The holders of whose limits the job would be the first to keep a part. None until it is overdue.
std::vector<Holder> KeptQuotas::free_holders(const ClassKey& key, int64_t eligible_ms,
                                             NameId passing_account) const {
  std::vector<Holder> holders;
  if (now_ms_ - eligible_ms < view_.overdue_after_ms()) return holders;
  view_.each_holder(key, [&](const Holder& holder, const Quota& quota) {
    if (limits_a_sum(view_, holder, quota) && !has_overdue_job(holder, passing_account)) {
      holders.push_back(holder);
    }
  });
  return holders;
}

void KeptQuotas::add(const Candidate& job, const Limit& limit, NameId passing_account) {
  if (limit && !may_pass(limit)) return;
  const std::vector<Holder> holders = free_holders(*job.key, job.eligible_ms, passing_account);
  const std::shared_ptr<const JobUse> part =
      holders.empty() ? nullptr : part_for(job, passing_account != 0);
  if (part == nullptr) return;
  sweep_.keep(job).part_of_limits = part;
  (passing_account == 0 ? keepers_ : passed_keepers_).insert(job.id);
  const auto is_replaced = [&](const Kept& one) {
    return passing_account == 0 && one.passing_account != 0 && one.job == job.id;
  };
  for (const Holder& holder : holders) {
    std::vector<Kept>& kept = kept_[holder];
    kept.erase(std::remove_if(kept.begin(), kept.end(), is_replaced), kept.end());
    kept.push_back({job.id, job.turn, part, true, passing_account, job.claim.account});
  }
}

void KeptQuotas::release(NameId passing_account) {
  const auto is_released = [passing_account](const Kept& one) {
    return one.passing_account == passing_account;
  };
  for (auto& [holder, kept] : kept_) {
    kept.erase(std::remove_if(kept.begin(), kept.end(), is_released), kept.end());
  }
}

bool KeptQuotas::is_behind_overdue_job(const Candidate& job) const {
  const auto is_earlier = [&job](const Kept& kept) {
    return kept.is_overdue && kept.job != job.id && kept.turn <= job.turn;
  };
  bool is_behind = false;
  view_.each_holder(*job.key, [&](const Holder& holder, const Quota& /*quota*/) {
    const auto all = kept_.find(holder);
    is_behind = is_behind || (all != kept_.end() &&
                              std::any_of(all->second.begin(), all->second.end(), is_earlier));
  });
  return is_behind;
}

void KeptQuotas::book(const Candidate& job, JobUse use) {
  const auto shared = std::make_shared<const JobUse>(std::move(use));
  view_.each_holder(*job.key, [&](const Holder& holder, const Quota& quota) {
    if (is_limited(view_, holder, quota))
      kept_[holder].push_back({job.id, job.turn, shared, false});
  });
}

bool KeptQuotas::binds(const Kept& kept, const Candidate& job) const {
  // The preemption itself can put an overdue job ahead, by freeing that job's guarantee.
  if (kept.is_overdue && job.room_due_ms != 0) return false;
  if (kept.passing_account != 0 && kept.passing_account != job.claim.account) return false;
  return kept.job != job.id && kept.turn <= job.turn &&
         view_.find(kept.job)->place == Place::kReady;  // it may have started in another queue
}

UseOfHolder KeptQuotas::use_beside(const Candidate& job) const {
  return [this, &job](const Holder& holder, Use* scratch) -> const Use& {
    const auto all = kept_.find(holder);
    if (all == kept_.end()) return view_.running().of(holder);
    *scratch = view_.running().of(holder);
    for (const Kept& kept : all->second)
      if (binds(kept, job)) scratch->add(*kept.use, true);
    return *scratch;
  };
}

Refusal KeptQuotas::refusal_of(const Candidate& job, const std::vector<Share>& hosts) const {
  if (kept_.empty()) return {};
  const ClassKey& key = *job.key;
  const JobUse use = hosts.empty() ? view_.usage().least_use(key) : use_on(view_, key, hosts);
  const Limit limit = limit_for(view_, key, use, use_beside(job));
  const auto all = limit ? kept_.find(limit.holder) : kept_.end();
  if (all == kept_.end()) return {};
  const auto first = std::find_if(all->second.begin(), all->second.end(),
                                  [&](const Kept& kept) { return binds(kept, job); });
  return first == all->second.end() ? Refusal() : Refusal{Refusal::kKeptLimit, first->job, limit};
}

}  // namespace xce::sched
