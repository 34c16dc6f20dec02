// Which job may preempt which: by queue, by QOS or for an account's guarantee. Also checks the
// settings that grant these rights. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_SITE_PREEMPTION_RIGHTS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_SITE_PREEMPTION_RIGHTS_H_

#include <cstdint>
#include <functional>
#include <string>

#include "model/types/command.h"

namespace xce::state {

class PolicyTable;
struct Tables;

inline constexpr uint32_t kMaxMinRunS = 365 * 86'400;

// Whether the scheduler may preempt `victim`, which has hosts, for the waiting job `for_job` (0: not
// named). `now_ms` is the latest time that the scheduler's clock may show.
bool may_preempt(const Tables& tables, const Job& victim, JobId for_job, int64_t now_ms);

// Whether a QOS would be on a cycle of preemptions through this victim.
using CycleTest = std::function<bool(const std::string& victim)>;
// The test for a QOS that replaces the stored one of its name. Both arguments must outlive it.
CycleTest cycle_test_for(const Tables& tables, const Qos& qos);

// Checks Qos::preempts and Qos::min_run_s.
Result check_qos_preemption(const PolicyTable& policies, const Qos& qos,
                            const CycleTest& closes_cycle);

// Checks that no account passes on more than it is guaranteed. `changed`, if not null, replaces the
// account of its name. The accounts must form a tree.
Result check_guarantees(const PolicyTable& policies, const Association* changed);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_SITE_PREEMPTION_RIGHTS_H_
