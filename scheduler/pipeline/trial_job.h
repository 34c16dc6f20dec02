// Reads the job of a dry run, which the primary has admitted (service/reads/dry_runs.h).
#ifndef XCE_SCHEDULER_PIPELINE_TRIAL_JOB_H_
#define XCE_SCHEDULER_PIPELINE_TRIAL_JOB_H_

#include <string>

#include "scheduler/policy/view/view.h"

namespace xce::sched {

// Throws BadRequest.
Job read_trial_job(const View& view, const std::string& text);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_PIPELINE_TRIAL_JOB_H_
