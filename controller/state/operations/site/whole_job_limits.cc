#include "controller/state/operations/site/whole_job_limits.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/numeric/int128.h"
#include "controller/state/operations/site/possible_hosts.h"
#include "model/accounting/budget.h"
#include "model/accounting/quota.h"
#include "model/codes/job_limits.h"
#include "model/codes/site.h"
#include "model/fit/parts.h"
#include "model/types/gpu_fractions.h"
#include "model/types/host_choice.h"
#include "model/types/host_names.h"

namespace xce::state {
namespace {

// The least that a job gets, including its minimum of CPUs per host.
struct LeastUse {
  Resources rates;
  std::vector<Gres> gres;
};

LeastUse least_use_of(const Queue& queue, const JobSpec& spec, uint64_t host_memory_mb = 0) {
  fit::Totals totals = least_totals_of(spec);
  totals.memory_mb =
      std::max(totals.memory_mb, saturating_multiply(host_memory_mb, std::max(spec.nodes, 1U)));
  const auto weights = BillingWeights::parse(queue.billing_weights).value_or(BillingWeights());
  return {weights.exactly(totals.cpus, totals.memory_mb, std::max(spec.nodes, 1U), totals.gres),
          totals.gres};
}

Resources::Kind kind_of_budget(const TimeBudget& budget) {
  return Resources::kind_named(budget.resource).value_or(Resources::kWall);
}

// Rounded up.
uint64_t needed_minutes(const TimeBudget& budget, const Resources& rates, uint64_t seconds) {
  return saturating_add(rates.during(kind_of_budget(budget), seconds), 59) / 60;
}

// The longest time limit that the budget covers: whole minutes, as in Slurm, unless it is below one.
// Empty if the job uses none of the resource.
std::optional<uint32_t> covered_s(const TimeBudget& budget, const Resources& rates) {
  const uint64_t rate_ppm = rates.ppm(kind_of_budget(budget));
  if (rate_ppm == 0) return std::nullopt;
  const absl::uint128 exact = absl::uint128(budget.minutes) * 60 * kWholeDevicePpm / rate_ppm;
  const auto seconds = static_cast<uint32_t>(std::min<absl::uint128>(exact, UINT32_MAX));
  return seconds < 60 ? std::max(seconds, 1U) : seconds - seconds % 60;
}

struct ExceededLimit {
  std::string resource;
  uint64_t limit, requested;
};

std::optional<ExceededLimit> exceeded_limit(const Quota& quota, const std::vector<Gres>& max_gres,
                                            const LeastUse& use) {
  constexpr std::pair<QuotaField, Resources::Kind> kSums[] = {
      {&Quota::max_cpus, Resources::kCpu},
      {&Quota::max_memory_mb, Resources::kMemory},
      {&Quota::max_hosts, Resources::kNode},
      {&Quota::max_gpus, Resources::kGpu}};
  for (const auto& [field, kind] : kSums) {
    const uint64_t amount = use.rates.during(kind, 1);
    if (exceeds(quota, field, amount))
      return ExceededLimit{Resources::kNames[kind], quota.*field, amount};
  }
  for (const Gres& limit : max_gres) {
    uint64_t ppm = 0;
    for (const Gres& gres : use.gres)
      if (is_kind_of(gres.name, limit.name)) ppm += uint64_t{gres.count} * held_ppm(gres);
    if (whole_units(ppm) > limit.count)
      return ExceededLimit{"gres/" + limit.name, limit.count, whole_units(ppm)};
  }
  return std::nullopt;
}

Result deny_for_holder(const QuotaHolder& holder, const LeastUse& use, const JobSpec& spec) {
  if (const auto over = exceeded_limit(holder.quota, *holder.max_gres, use)) {
    return holder.refusal(code::kJobExceedsAccountLimit, code::kJobExceedsQosLimit, over->resource,
                          over->limit, over->requested);
  }
  // Admission to the other limits per job leaves a minimum of CPUs per host to the scheduler.
  if (const uint64_t cpus = use.rates[Resources::kCpu];
      exceeds(holder.quota, &Quota::max_job_cpus, cpus)) {
    return holder.refusal(code::kAccountJobCpuLimit, code::kQosJobCpuLimit,
                          holder.quota.max_job_cpus, cpus);
  }
  if (const uint64_t memory_mb = use.rates[Resources::kMemory];
      exceeds(holder.quota, &Quota::max_job_memory_mb, memory_mb)) {
    return holder.refusal(code::kAccountJobMemoryLimit, code::kQosJobMemoryLimit,
                          holder.quota.max_job_memory_mb, memory_mb);
  }
  if (holder.budgets == nullptr) return {};
  for (const TimeBudget& budget : *holder.budgets) {
    // The scheduler reserves the grace period too.
    const uint64_t needed =
        needed_minutes(budget, use.rates, uint64_t{spec.time_limit_s} + spec.recovery->grace_s);
    if (needed > budget.minutes) {
      return holder.refusal(code::kJobExceedsAccountBudget, code::kJobExceedsQosBudget,
                            budget.resource, budget.minutes, needed);
    }
  }
  return {};
}

Result deny_use(const std::vector<QuotaHolder>& holders, const std::vector<const Qos*>& all_qos,
                const LeastUse& use, const JobSpec& spec) {
  for (const QuotaHolder& holder : holders) {
    if (Result r = deny_for_holder(holder, use, spec); r.status != 0) return r;
  }
  if (spec.account.empty()) return {};
  for (const Qos* const qos : all_qos) {
    if (const auto over = exceeded_limit(qos->each_account, qos->max_gres_per_account, use)) {
      return refuse(code::kJobExceedsLimitPerAccount(qos->name, spec.account.get(), over->resource,
                                                     over->limit, over->requested));
    }
  }
  return {};
}

// The refusal for the memory of the queue's smallest host. The search ends at the first host that
// passes, so that admitting many jobs stays cheap.
Result deny_on_every_host(const Tables& tables, const Queue& queue,
                          const std::function<Result(uint64_t)>& deny_with) {
  constexpr uint64_t kHugeMb = uint64_t{1} << 32;
  if (deny_with(kHugeMb).status == 0) return {};  // no limit depends on memory
  const HostNames of_queue = HostNames::parse(queue.hosts).value_or(HostNames());
  uint64_t least_mb = UINT64_MAX;
  Result result;
  each_possible_host(tables, [&](const HostAttrs& host, std::string_view /*location*/) {
    spend_on_search(tables, of_queue.search_work());
    if (!of_queue.empty() && !of_queue.contains(host.name)) return Look::kUnsuitable;
    if (host.memory_mb >= least_mb) return Look::kSuitable;
    least_mb = host.memory_mb;
    result = deny_with(least_mb);
    return result.status == 0 ? Look::kDone : Look::kSuitable;
  });
  const bool has_seen_all = spend_on_search(tables, 1);
  return has_seen_all ? result : Result();
}

}  // namespace

fit::Totals least_totals_of(const JobSpec& spec) {
  fit::Totals totals;
  const auto add = [&totals](const JobSpec& part) {
    const fit::Totals own = fit::totals_of(part);
    const uint64_t cpus = std::max(own.cpus, uint64_t{part.nodes} * part.options->min_cpus);
    const uint64_t memory_mb = saturating_multiply(cpus, part.options->memory_per_cpu_mb);
    totals.cpus = saturating_add(totals.cpus, cpus);
    totals.memory_mb = saturating_add(totals.memory_mb, std::max(own.memory_mb, memory_mb));
    totals.gres.insert(totals.gres.end(), own.gres.begin(), own.gres.end());
  };
  if (!fit::has_parts(spec)) add(spec);
  for (const JobSpec& part : fit::parts_of(spec)) add(part);
  return totals;
}

Result settle_job_budgets(const std::vector<QuotaHolder>& holders, const Queue& queue, bool lower,
                          JobSpec& spec) {
  if (absl::c_all_of(holders, [](const QuotaHolder& one) { return one.job_budgets.empty(); }))
    return {};
  const Resources rates = least_use_of(queue, spec).rates;
  lower = lower || spec.time_limit_s == 0;
  for (const QuotaHolder& holder : holders) {
    for (const TimeBudget& budget : holder.job_budgets) {
      const std::optional<uint32_t> most_s = covered_s(budget, rates);
      if (most_s && lower && (spec.time_limit_s == 0 || spec.time_limit_s > *most_s))
        spec.time_limit_s = *most_s;
      const uint64_t needed = needed_minutes(budget, rates, spec.time_limit_s);
      if (needed > budget.minutes) {
        return holder.refusal(code::kAccountJobBudget, code::kQosJobBudget, budget.resource,
                              budget.minutes, needed);
      }
    }
  }
  return {};
}

Result deny_on_limit(const Tables& tables, const std::vector<QuotaHolder>& holders,
                     const Queue& queue, const JobSpec& spec) {
  std::vector<const Qos*> all_qos;
  for (const std::string* const name : {&spec.options->qos, &queue.limits_qos})
    if (const Qos* const qos = name->empty() ? nullptr : tables.policies.qos(*name))
      all_qos.push_back(qos);
  if (absl::c_none_of(all_qos, [](const Qos* qos) { return qos->deny_on_limit; })) return {};
  const auto deny_with = [&](uint64_t host_memory_mb) {
    return deny_use(holders, all_qos, least_use_of(queue, spec, host_memory_mb), spec);
  };
  Result result = deny_with(0);
  if (result.status != 0 || !spec.options->all_memory || fit::has_parts(spec) ||
      !tables.counts_footprints()) {
    return result;
  }
  return deny_on_every_host(tables, queue, deny_with);
}

}  // namespace xce::state
