// Warnings about requests that earlier releases accepted in silence, and that therefore stay
// accepted. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_DOUBTFUL_REQUESTS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_DOUBTFUL_REQUESTS_H_

#include "controller/state/tables/tables.h"
#include "model/types/coded_text.h"
#include "model/types/job.h"

namespace xce::state {

// Warns if the hosts that a job names break its rack rules, or if its shards would give it no GPU.
// Otherwise empty.
CodedText doubtful_request_warning(const Tables& tables, const JobSpec& spec);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_DOUBTFUL_REQUESTS_H_
