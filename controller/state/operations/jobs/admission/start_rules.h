// A waiting job may have lost its access since its admission, so its start checks it again. PURE.
//
// The scheduler leaves a job pending while a queue's lists exclude its user, account or QOS. It does
// not know the rest: the owner's groups, and which QOS the account may use. A job that fails here is
// held, and its release is an admission again.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_START_RULES_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_START_RULES_H_

#include <string>

#include "controller/state/operations/jobs/admission/queue_admission.h"
#include "controller/state/tables/tables.h"

namespace xce::state {

// Why the job may not start in this queue, or in that of one of its parts. Empty if it may.
CodedText lost_access(const Tables& tables, const JobSpec& spec, const std::string& queue);

// Call after an admission. Sets JobOptions::admitted_groups and access_by_operator.
void record_access(const Tables& tables, const Admission& admission, JobSpec& spec);

// If the pending job may not start in `queue`, takes that from its queues, or holds it if it has no
// other. Returns whether it did.
bool withhold_without_access(ApplyContext& context, JobId id, const std::string& queue);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_START_RULES_H_
