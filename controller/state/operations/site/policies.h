// Accounts with their users, qualities of service and licences. PURE.
//
// Once there is an association, jobs are charged to accounts that their users belong to; until then
// an account is a word. How many jobs of an account or a QOS run, and which licences are free, is
// the scheduler's to plan; dispatches that take a licence twice are refused.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_SITE_POLICIES_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_SITE_POLICIES_H_

#include <cstddef>

#include "controller/state/operations/site/preemption_rights.h"
#include "controller/state/tables/policy_table.h"
#include "model/types/command.h"

namespace xce::state {

struct ApplyContext;

inline constexpr size_t kMaxPolicies = 100'000;

// Whether the record is valid, and `policies` has the accounts and QOS that it names.
Result check_policy(const Tables& tables, const PolicyTable& policies, const Policy& policy,
                    const CycleTest& closes_cycle);

Result control_policy(ApplyContext& context, const Command& command, const PolicyControl& control);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_SITE_POLICIES_H_
