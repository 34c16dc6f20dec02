#include "controller/state/operations/site/own_membership.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "model/accounting/inheritance.h"
#include "model/accounting/queue_limits.h"
#include "model/accounting/quota.h"
#include "model/codes/access.h"

namespace xce::state {
namespace {

// An empty list allows every name.
bool widens_names(const std::vector<std::string>& old, const std::vector<std::string>& wanted) {
  const auto is_new = [&old](const std::string& name) { return !absl::c_linear_search(old, name); };
  return !old.empty() && (wanted.empty() || absl::c_any_of(wanted, is_new));
}

template <typename Item, typename Amount>
bool raises_amounts(const std::vector<Item>& old, const std::vector<Item>& wanted,
                    std::string Item::*name, Amount Item::*amount) {
  return absl::c_any_of(old, [&](const Item& limit) {
    return absl::c_none_of(wanted, [&](const Item& kept) {
      return kept.*name == limit.*name && kept.*amount <= limit.*amount;
    });
  });
}

bool raises_quota(const Quota& old, const Quota& wanted) {
  return absl::c_any_of(kQuotaFields, [&](QuotaField field) {
    const std::optional<uint32_t> limit = quota_limit(wanted, field);
    return is_limit_field(field) && exceeds(old, field, limit ? *limit : UINT64_MAX);
  });
}

// A queue with limits of its own counts apart, so a new entry lifts even the limits that it repeats.
bool raises_queue_limits(const Association& old, const Association& wanted) {
  const auto is_raised = [&wanted](const QueueQuota& entry) {
    return raises_quota(entry.quota, quota_in_queue(wanted, entry.queue));
  };
  const auto is_new = [&old](const QueueQuota& entry) {
    return queue_quota(old, entry.queue) == nullptr;
  };
  return absl::c_any_of(old.queue_limits, is_raised) ||
         (has_limits(old.quota) && absl::c_any_of(wanted.queue_limits, is_new));
}

bool lifts_restriction(const Association& old, const Association& wanted) {
  return raises_quota(old.quota, wanted.quota) || raises_queue_limits(old, wanted) ||
         widens_names(old.queues, wanted.queues) || widens_names(old.qos, wanted.qos) ||
         raises_amounts(old.job_budgets, wanted.job_budgets, &TimeBudget::resource,
                        &TimeBudget::minutes) ||
         raises_amounts(old.max_gres, wanted.max_gres, &Gres::name, &Gres::count) ||
         raises_amounts(old.budgets, wanted.budgets, &TimeBudget::resource, &TimeBudget::minutes);
}

// One of the user's memberships in or below `top` if all of them are restricted, or else null. Each
// membership counts on its own, so a further one would lift even the limits that it repeats.
const Association* confining_membership(const Tables& tables, const Association& top,
                                        const std::string& user) {
  const Association* confining = nullptr;
  for (const std::string& account : tables.policies.accounts_of(user)) {
    tables.count_progress();
    if (!absl::c_linear_search(account_chain(tables.policies.all(), account, ""), &top)) continue;
    confining = tables.policies.member(account, user);
    if (!lifts_restriction(*confining, {})) return nullptr;
  }
  return confining;
}

}  // namespace

Result check_own_membership(const Tables& tables, const Association& top, const Association& wanted,
                            bool removes) {
  const Association* lifted = tables.policies.member(wanted.account, wanted.user);
  if (lifted == nullptr) {
    if (!removes) lifted = confining_membership(tables, top, wanted.user);
  } else if (!lifts_restriction(*lifted, removes ? Association() : wanted)) {
    lifted = nullptr;
  }
  return lifted == nullptr ? Result() : refuse(code::kOwnMembershipRestricted(lifted->account));
}

}  // namespace xce::state
