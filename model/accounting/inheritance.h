// What a user or an account inherits from the accounts above it. PURE.
#ifndef XCE_MODEL_ACCOUNTING_INHERITANCE_H_
#define XCE_MODEL_ACCOUNTING_INHERITANCE_H_

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "model/types/policy.h"

namespace xce {

// The QOS that Slurm's commands show for a job without one.
inline constexpr char kNormalQos[] = "normal";
inline constexpr size_t kMaxAccountDepth = 32;

// A user's association, if there is one, then its account and that account's ancestors.
using AccountChain = std::vector<const Association*>;

// The key_of() of an account, or of a user in it.
std::string association_key(const std::string& account, const std::string& user = "");
// `policies` is indexed by key_of(). The result points into it.
AccountChain account_chain(const std::map<std::string, Policy>& policies,
                           const std::string& account, const std::string& user);

// The nearest list of QOS. Empty if there is none.
std::vector<std::string> allowed_qos(const AccountChain& chain);
// Without a list, only "normal", the default QOS and those for everyone are granted.
bool is_qos_granted(const AccountChain& chain, const Qos& qos);
// The QOS of jobs that name none. Empty: they have none.
std::string default_qos(const AccountChain& chain);
// The limits of the chain's user, including the defaults of the accounts. With a queue, those that
// apply there (queue_limits.h).
Quota user_quota(const AccountChain& chain, const std::string& queue = "");
// The nearest budget per job for each resource.
std::vector<TimeBudget> job_budgets(const AccountChain& chain);

}  // namespace xce

#endif  // XCE_MODEL_ACCOUNTING_INHERITANCE_H_
