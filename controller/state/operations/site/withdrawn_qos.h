// The nearest list of QOS applies. So a QOS that an account loses must also leave the lists of its
// members and sub-accounts. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_SITE_WITHDRAWN_QOS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_SITE_WITHDRAWN_QOS_H_

#include <string>
#include <vector>

#include "controller/state/tables/tables.h"

namespace xce::state {

// The names of the QOS that an existing account may use.
std::vector<std::string> granted_qos(const Tables& tables, const std::string& account);

// Call after a change of the account, with what granted_qos() returned before. A list that loses its
// last QOS gets only the default of the account above.
void withdraw_qos_below(ApplyContext& context, const std::string& account,
                        const std::vector<std::string>& granted_before);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_SITE_WITHDRAWN_QOS_H_
