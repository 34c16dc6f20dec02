// What sacctmgr and the REST API show of an account, a user in one, a QOS or the cluster. No I/O.
#ifndef XCE_SLURM_DISPLAY_ACCOUNT_ROW_H_
#define XCE_SLURM_DISPLAY_ACCOUNT_ROW_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "model/accounting/budget.h"
#include "model/accounting/inheritance.h"
#include "model/accounting/quota.h"
#include "model/types/policy.h"

namespace xce::slurm {

// A user who coordinates an account, or an account that a user coordinates.
struct Coordination {
  std::string name;
  bool direct = true;  // otherwise it is inherited from an account above
};

struct AccountRow {
  Association of;
  Qos qos;
  Quota group;  // Slurm's Grp limits
  Quota each;   // its Max limits
  std::vector<TimeBudget> budgets, job_budgets;
  std::string default_account, qos_list, default_qos, queue;
  std::string lineage;  // "/physics/lab/0-ann/"
  std::string admin_level = "None";
  std::vector<Coordination> coordinators;
};

// A row with only the record and its limits. `chain` is that of an association.
inline AccountRow limits_row(const Policy& policy, const AccountChain& chain) {
  AccountRow row;
  row.of = policy.association;
  row.qos = policy.qos;
  row.budgets = budgets_of(policy);
  row.job_budgets = policy.kind == PolicyKind::kQos ? policy.qos.job_budgets : job_budgets(chain);
  if (policy.kind == PolicyKind::kQos) {
    row.group = row.each = policy.qos.all;
    for (const QuotaField field : {&Quota::max_running, &Quota::max_submitted, &Quota::max_pending})
      set_quota_limit(&row.each, field, quota_limit(policy.qos.each_user, field));
    return row;
  }
  const Association& of = policy.association;
  row.group = of.quota;
  row.each = user_quota(chain);
  if (of.user.empty()) {  // limits per job can also be set for a whole account
    for (const QuotaField field : {&Quota::max_nodes, &Quota::max_time_s, &Quota::max_job_cpus,
                                   &Quota::max_job_gpus, &Quota::max_job_memory_mb})
      if (const auto limit = quota_limit(of.quota, field)) set_quota_limit(&row.each, field, limit);
  } else {  // a user's numbers of jobs are shown once, as Max limits
    for (const QuotaField field : {&Quota::max_running, &Quota::max_submitted, &Quota::max_pending})
      set_quota_limit(&row.group, field, std::nullopt);
  }
  return row;
}

// Slurm has no limit on pending jobs, so that one is shown as the limit on submitted jobs.
inline std::optional<uint32_t> shown_limit(const Quota& quota, QuotaField field) {
  const std::optional<uint32_t> limit = quota_limit(quota, field);
  return !limit && field == &Quota::max_submitted ? quota_limit(quota, &Quota::max_pending) : limit;
}

inline std::string parent_text(const AccountRow& row) {
  if (!row.of.user.empty() || row.of.account.empty() || row.of.account == "root") return "";
  return row.of.parent.empty() ? "root" : row.of.parent;
}

inline std::string description_text(const AccountRow& row) {
  const std::string& given = row.qos.name.empty() ? row.of.description : row.qos.description;
  return given.empty() ? row.of.account + row.qos.name : given;
}

inline std::string organization_text(const AccountRow& row) {
  return row.of.organization.empty() ? row.of.account : row.of.organization;
}

// Without an organization of its own, a sub-account has the name of its topmost account.
inline std::string inherited_organization(const AccountRow& row) {
  if (!row.of.organization.empty() || row.of.parent.empty() || row.lineage.size() < 2)
    return organization_text(row);
  return row.lineage.substr(1, row.lineage.find('/', 1) - 1);
}

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_ACCOUNT_ROW_H_
