// One set of limits that admission compares a job with. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_SITE_QUOTA_HOLDER_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_SITE_QUOTA_HOLDER_H_

#include <string>
#include <vector>

#include "controller/state/tables/tables.h"

namespace xce::state {

struct QuotaHolder {
  Why why;
  std::string name;  // of the account or QOS
  Quota quota;
  const std::vector<TimeBudget>* budgets;  // may be null
  const std::vector<Gres>* max_gres;
  std::string counted, user;  // the arguments of JobTable::waiting()
  bool per_user;
  std::vector<TimeBudget> job_budgets = {};
  const Association* member = nullptr;  // only if it has limits per queue
  std::string queue = {};               // whose entry in those `quota` is; "": the user's own

  template <typename Code, typename... Facts>
  Result refusal(Code of_account, Code of_qos, const Facts&... facts) const {
    const Code chosen = why == Why::kAccountLimit ? of_account : of_qos;
    const std::string place = queue.empty() ? "" : "queue " + queue + " and ";
    return refuse(chosen(name, user, per_user ? "user " + user + " in " + place : "", facts...));
  }
};

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_SITE_QUOTA_HOLDER_H_
