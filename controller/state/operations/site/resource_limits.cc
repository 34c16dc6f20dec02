#include "controller/state/operations/site/resource_limits.h"

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "common/base/utf8.h"
#include "controller/state/tables/tables.h"
#include "model/accounting/queue_limits.h"
#include "model/accounting/quota.h"
#include "model/codes/rights.h"
#include "model/configuration/pool_records.h"
#include "model/types/gpu_fractions.h"

namespace xce::state {
namespace {

constexpr size_t kMaxLimitedResources = 32, kMaxResourceNameBytes = 128;

Result check_limited_resources(const std::vector<Gres>& limits) {
  if (limits.size() > kMaxLimitedResources)
    return refuse(code::kTooManyResourceLimits(kMaxLimitedResources));
  std::set<std::string> seen;
  for (const Gres& limit : limits) {
    if (limit.name.empty() || limit.name.size() > kMaxResourceNameBytes ||
        limit.name.find_first_of(" \t\n=,") != std::string::npos || limit.fraction_ppm != 0 ||
        !limit.indices.empty() || !limit.devices.empty() || !seen.insert(limit.name).second)
      return refuse(code::kInvalidResourceLimit(utf8::cut(limit.name, kMaxResourceNameBytes)));
  }
  return {};
}

// The limits that counted otherwise before 0.6.
constexpr QuotaField kExactQuotaFields[] = {&Quota::max_gpus, &Quota::max_hosts,
                                            &Quota::max_memory_mb, &Quota::max_job_gpus,
                                            &Quota::max_job_memory_mb};

bool settle_counting(const Quota& old, bool counts_footprints, Quota* quota) {
  const uint32_t given = std::exchange(quota->exact_limits, 0);
  for (const QuotaField field : kExactQuotaFields) {
    const bool changed = quota_limit(old, field) != quota_limit(*quota, field);
    if (quota_limit(*quota, field) && (changed ? counts_footprints : is_exact(old, field)))
      quota->exact_limits |= zero_bit(field);
  }
  return quota->exact_limits != given;
}

}  // namespace

Result check_resource_limits(const Policy& policy) {
  const Association& of = policy.association;
  for (const std::vector<Gres>* const limits :
       {&of.max_gres, &of.guaranteed_gres, &policy.qos.max_gres, &policy.qos.max_gres_per_user,
        &policy.qos.max_gres_per_account})
    if (Result r = check_limited_resources(*limits); r.status) return r;
  if (!of.user.empty() && !of.guaranteed_gres.empty()) return refuse(code::kGuaranteeSetOnUser());
  for (const Gres& type : of.guaranteed_gres)
    if (!is_gpu(type.name) || type.name == "gpu" || type.count == 0)
      return refuse(code::kGuaranteeNeedsGpuType(type.name));
  for (const QuotaField field : kQuotaFields)
    if (is_limit_field(field) && quota_limit(policy.qos.each_account, field) &&
        !absl::c_linear_search(kRunningQuotaFields, field))
      return refuse(code::kUnsupportedLimitPerAccount());
  return {};
}

void keep_resource_limits(const Policy& old, Policy* policy) {
  policy->association.max_gres = old.association.max_gres;
  policy->association.guaranteed_gres = old.association.guaranteed_gres;
  policy->association.coordinators = old.association.coordinators;
  policy->qos.each_account = old.qos.each_account;
  policy->qos.max_gres = old.qos.max_gres;
  policy->qos.max_gres_per_user = old.qos.max_gres_per_user;
  policy->qos.max_gres_per_account = old.qos.max_gres_per_account;
  if (policy->kind != PolicyKind::kPool) return;
  Pool pool = policy->pool;
  keep_spending_limits(old.pool, &pool);
  policy->pool = std::move(pool);
}

bool settle_counting(const Tables& tables, const Policy* old, Policy* policy) {
  static const auto* const kNone = new Policy;
  const Policy& before = old != nullptr ? *old : *kNone;
  bool changed = false;
  const auto settle = [&](const Quota& old_quota, Quota* quota) {
    changed |= settle_counting(old_quota, tables.counts_footprints(), quota);
  };
  settle(before.association.quota, &policy->association.quota);
  settle(before.association.user_defaults, &policy->association.user_defaults);
  for (QueueQuota& entry : policy->association.queue_limits)
    settle(quota_in_queue(before.association, entry.queue), &entry.quota);
  settle(before.qos.all, &policy->qos.all);
  settle(before.qos.each_user, &policy->qos.each_user);
  settle(before.qos.each_account, &policy->qos.each_account);
  return changed;
}

}  // namespace xce::state
