#include "frontend/review/kept_grants.h"

#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "model/accounting/inheritance.h"
#include "model/accounting/quota.h"
#include "model/types/fields.h"

namespace xce::cli {
namespace {

AccountChain accounts_above(const std::map<std::string, Policy>& all, const Association& record) {
  return account_chain(all, record.user.empty() ? record.parent : record.account, "");
}

bool allows_qos(const AccountChain& chain, const std::string& qos) {
  const std::vector<std::string> allowed = allowed_qos(chain);
  return allowed.empty() || absl::c_linear_search(allowed, qos);
}

void add_kept_limits(const std::string& holder, const Quota& own, const AccountChain& earlier,
                     const AccountChain& above, std::vector<std::string>* lines) {
  const Quota old_bound = user_quota(earlier);
  const Quota bound = user_quota(above);
  size_t place = 0;
  each_field(own, [&](const char* name, uint32_t /*value*/) {
    const QuotaField field = kQuotaFields[place++];
    const std::optional<uint32_t> limit = quota_limit(own, field);
    if (!is_limit_field(field) || !limit || !exceeds(bound, field, *limit) ||
        quota_limit(bound, field) == quota_limit(old_bound, field)) {
      return;
    }
    lines->push_back(absl::StrCat(holder, " keeps ", name, " ", *limit, ", while account ",
                                  above.front()->account, " allows ", bound.*field, " per user"));
  });
}

uint64_t minutes_per_job(const AccountChain& chain, const std::string& resource) {
  for (const TimeBudget& budget : job_budgets(chain))
    if (budget.resource == resource) return budget.minutes;
  return UINT64_MAX;
}

void add_kept_job_budgets(const std::string& holder, const std::vector<TimeBudget>& own,
                          const AccountChain& earlier, const AccountChain& above,
                          std::vector<std::string>* lines) {
  for (const TimeBudget& budget : own) {
    const uint64_t bound = minutes_per_job(above, budget.resource);
    if (budget.minutes <= bound || bound == minutes_per_job(earlier, budget.resource)) continue;
    lines->push_back(absl::StrCat(holder, " keeps ", budget.minutes, " ", budget.resource,
                                  " minutes per job, while account ", above.front()->account,
                                  " allows ", bound));
  }
}

}  // namespace

std::vector<std::string> kept_grants(const std::map<std::string, Policy>& before,
                                     const std::map<std::string, Policy>& after) {
  std::vector<std::string> lines;
  for (const auto& entry : after) {
    const std::string& key = entry.first;
    const Association& record = entry.second.association;
    const auto old = before.find(key);
    if (entry.second.kind != PolicyKind::kAssociation || old == before.end()) continue;
    const AccountChain earlier = accounts_above(before, old->second.association);
    const AccountChain above = accounts_above(after, record);
    for (const std::string& qos : record.qos) {
      if (!allows_qos(earlier, qos) || allows_qos(above, qos)) continue;
      lines.push_back(absl::StrCat(key, " keeps QOS ", qos, ", which account ",
                                   above.front()->account, " may no longer use"));
    }
    const Quota& own = record.user.empty() ? record.user_defaults : record.quota;
    add_kept_limits(key, own, earlier, above, &lines);
    for (const QueueQuota& in_queue : record.queue_limits)
      add_kept_limits(key + " in queue " + in_queue.queue, in_queue.quota, earlier, above, &lines);
    add_kept_job_budgets(key, record.job_budgets, earlier, above, &lines);
  }
  return lines;
}

}  // namespace xce::cli
