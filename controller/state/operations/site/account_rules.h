// Whether a job may wait under its account and QOS: that part of admission.h. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_SITE_ACCOUNT_RULES_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_SITE_ACCOUNT_RULES_H_

#include <cstddef>

#include "model/types/command.h"

namespace xce::state {

struct Tables;

// Fills in the account and the QOS of a job that names none, and checks that its user may use them
// for `tasks` more jobs. If `default_time` is set, the job's time limit came from its queue, and is
// lowered to what the quotas allow. `before` is what the jobs asked for until now, or null: they are
// not new to its account and QOS. E_XCE_PERM, E_XCE_INVALID or E_XCE_BUSY, with Result.why.
Result settle_account(const Tables& tables, const Identity& who, size_t tasks, JobSpec& spec,
                      bool default_time = false, const JobSpec* before = nullptr);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_SITE_ACCOUNT_RULES_H_
