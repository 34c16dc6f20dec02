// Facts that follow from a job's record without any table. PURE.
#ifndef XCE_CONTROLLER_STATE_TABLES_JOB_FACTS_H_
#define XCE_CONTROLLER_STATE_TABLES_JOB_FACTS_H_

#include <cstdint>
#include <string>

#include "model/types/host.h"
#include "model/types/job.h"

namespace xce::state {

// Whether the host stops this job or step when its lease expires.
bool has_lease(const Job& job, const Host& host);
// Whether this is the first host of a running job, and should have stopped it for its time limit.
bool is_overdue(const Job& job, const std::string& host, int64_t now_ms);

// When the job's current wait began: its submission, release, requeue or begin time.
int64_t waiting_since_ms(const Job& job);

// Why a job waits that nobody holds, until the scheduler tells.
Why why_waits(const JobSpec& spec, int64_t now_ms);

// Whether a restart of the job goes ahead of other waiting jobs.
inline bool is_expedited(const JobSpec& spec) { return spec.requeue && spec.recovery->expedite; }

// Whether the job has a hold of its user or of an administrator.
inline bool is_held(const Job& job) { return job.user_hold || job.admin_hold; }

// Whether the script of a job that has hosts has ended.
inline bool script_has_ended(const Job& job) { return job.attempts->outcome != JobState::kPending; }

// Whether the job has requirements that a submission checks against the hosts.
inline bool may_not_fit(const JobSpec& spec) {
  return spec.cpus > 1 || spec.nodes > 1 || spec.memory_mb != 0 || !spec.gres.empty() ||
         !spec.options.empty();
}

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TABLES_JOB_FACTS_H_
