// The controllers' part of the verdict protocol (e2e/sim/verdict/README.md), for attempts with
// Job::by_verdict. An order to stop a job goes only to its script's shepherd, and reaches the steps
// once that has reported its verdict. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_VERDICTS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_VERDICTS_H_

#include <cstdint>

#include "controller/state/tables/tables.h"

namespace xce::state {

// Applies a report of the kind `stopping`, which may be a repetition.
void record_verdict(ApplyContext& context, Job& job, const Report& report, int64_t time_ms);
// Call when a step has ended as TIMEOUT. A worker before 0.7 enforces an inherited limit without
// the verdict. The job is then stopped too, because its script would continue without that work.
void stop_at_inherited_limit(ApplyContext& context, const Job& step);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_VERDICTS_H_
