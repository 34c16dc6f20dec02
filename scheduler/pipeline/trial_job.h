// Reads a submission that the controllers have not checked, for a question about it.
#ifndef XCE_SCHEDULER_PIPELINE_TRIAL_JOB_H_
#define XCE_SCHEDULER_PIPELINE_TRIAL_JOB_H_

#include <string>

#include "scheduler/policy/view/view.h"

namespace xce::sched {

// With the defaults that the controllers would fill in. Throws BadRequest.
JobSpec read_trial_job(const View& view, const std::string& text);
// Throws BadRequest if none of its queues, or its reservation, would take the job.
void check_admission(const View& view, const JobRecord& job);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_PIPELINE_TRIAL_JOB_H_
