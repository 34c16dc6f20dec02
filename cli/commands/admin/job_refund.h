// The correction of the usage ledger that refunds a job. Main thread.
#ifndef XCE_CLI_COMMANDS_ADMIN_JOB_REFUND_H_
#define XCE_CLI_COMMANDS_ADMIN_JOB_REFUND_H_

#include "absl/status/statusor.h"
#include "frontend/session/session.h"
#include "model/types/ledger.h"

namespace xce::cli {

// Credits the run time of all attempts of a finished job, of a task or of a whole array, at the
// queue's current billing weights. The period is the days on which they ran, and the key names the
// jobs. The reason is left empty. FailedPrecondition: their records do not determine the amounts.
absl::StatusOr<LedgerCorrection> refund_of_job(Session& session, const JobRef& ref);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_ADMIN_JOB_REFUND_H_
