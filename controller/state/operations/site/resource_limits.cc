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

void settle_counting(const Quota& old, bool counts_footprints, Quota* quota) {
  quota->exact_limits = 0;
  for (const QuotaField field : kExactQuotaFields) {
    const bool changed = quota_limit(old, field) != quota_limit(*quota, field);
    if (quota_limit(*quota, field) && (changed ? counts_footprints : is_exact(old, field)))
      quota->exact_limits |= zero_bit(field);
  }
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

void settle_counting(const Tables& tables, const Policy* old, Policy* policy) {
  static const auto* const kNone = new Policy;
  const Policy& before = old != nullptr ? *old : *kNone;
  const bool exact = tables.counts_footprints();
  settle_counting(before.association.quota, exact, &policy->association.quota);
  settle_counting(before.association.user_defaults, exact, &policy->association.user_defaults);
  for (QueueQuota& entry : policy->association.queue_limits)
    settle_counting(quota_in_queue(before.association, entry.queue), exact, &entry.quota);
  settle_counting(before.qos.all, exact, &policy->qos.all);
  settle_counting(before.qos.each_user, exact, &policy->qos.each_user);
  settle_counting(before.qos.each_account, exact, &policy->qos.each_account);
}

}  // namespace xce::state
