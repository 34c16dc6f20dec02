// The task that failed first in an attempt, and the hosts that a retry avoids. PURE.
// These rules apply from cluster version 0.5; docs/internals/attempts.md explains them.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_STEPS_FAILED_TASKS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_STEPS_FAILED_TASKS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "controller/state/tables/tables.h"

namespace xce::state {

// How long a retry waits for other hosts: after one task of several failed, which points to its
// host, and after a job on a single host failed, which says little.
inline constexpr int64_t kAvoidAfterTaskMs = int64_t{5} * 60 * 1000;
inline constexpr int64_t kAvoidAfterScriptMs = int64_t{10} * 1000;

// JobAction::kTaskFailed, from the command that runs the tasks. It names the step's record on the
// task's host.
Result take_task_failure(ApplyContext& context, const Command& command, const JobControl& control);

// A step has ended. If it ran one command on each of several hosts, no client reports its failure.
void note_step_failure(ApplyContext& context, const Job& step);

// The job now waits for a retry. Makes it avoid the hosts on which its attempts failed, as far as
// the other hosts could run it.
void avoid_failed_hosts(ApplyContext& context, Job& job);

// Makes a waiting job avoid these hosts until then, as far as the other hosts could run it. The first
// ones are the most important.
void avoid_hosts(ApplyContext& context, Job& job, const std::vector<std::string>& hosts,
                 int64_t until_ms);

// Lets a waiting job use all hosts again if its time to avoid some has passed. Returns whether so.
bool stop_avoiding_if_due(ApplyContext& context, JobId id);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_STEPS_FAILED_TASKS_H_
