// For attempts without Job::by_verdict, which old logs and old workers have: timestamps decide
// whether a script ended before an order to stop it had ended or refused a step. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_STEPS_LOST_STEPS_0_6_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_STEPS_LOST_STEPS_0_6_H_

#include <cstdint>

#include "controller/state/tables/tables.h"

namespace xce::state {

// A stop can reach a job's steps before its script, which may then exit with 0 without their work.
// Until the script has ended, AttemptLog::outcome_ms is the time of the first such loss, or 0.
// Call when a step fails, is given up or is refused while its job is being stopped.
void note_lost_step(ApplyContext& context, const JobSpec& step, JobId job);
// The job's stop is passed on to a step, whose own AttemptLog::outcome_ms records the time.
// The step counts as lost from then on, unless it completes before the order arrives.
void note_stopped_step(ApplyContext& context, Job& step);
// Call when a step of the job's current attempt has ended.
void settle_stopped_step(ApplyContext& context, const Job& step);
// Such a step is not lost to the order to stop its job.
bool was_cancelled_alone(const Job& step, const Job& job);
// Whether a script that ended at this time had lost a step to the order to stop it.
// With Report.beforeStop, the steps that remain on the script's host count as lost a little later.
bool ended_after_lost_step(const JobTable& jobs, const Job& job, int64_t end_ms, bool before_stop);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_STEPS_LOST_STEPS_0_6_H_
