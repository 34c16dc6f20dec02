// A job's Recovery options: their bounds and defaults, and whether an ended attempt gets a
// successor. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_RECOVERY_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_RECOVERY_H_

#include <cstddef>
#include <cstdint>

#include "controller/state/tables/tables.h"

namespace xce::state {

inline constexpr uint32_t kMaxRetries = 1000;
inline constexpr uint32_t kMaxExitCode = 255;
inline constexpr uint32_t kMaxRetryDelayS = 86'400;  // also after doubling
inline constexpr uint32_t kMaxRetryMemoryPercent = 1000;
inline constexpr uint32_t kDefaultMaxGraceS = 120;  // of a job whose queue sets none

// Whether the job's next attempt is expedited, and gets the healthy hosts of this one.
bool keeps_hosts(const Job& job);

// The job as its last retry would be if every attempt ran out of memory, with at most `most_mb` per
// host.
JobSpec with_largest_retry_memory(JobSpec spec, uint64_t most_mb);
// The job's memory as Recovery::retry_memory_limit_mb counts it.
uint64_t retry_memory_mb(const JobSpec& spec);
void set_retry_memory_limit(uint64_t limit_mb, JobSpec* spec);

// The longest grace period that the queue allows.
uint32_t max_grace_s(const Queue& queue);
// Whether the queue allows the job's grace period. E_XCE_INVALID.
Result check_grace(const Queue& queue, const JobSpec& spec);
// Checks the options of a submission, and adds the defaults of its queue. E_XCE_INVALID.
Result settle_recovery(const Tables& tables, const Queue& queue, JobSpec& spec);
// Call when `requeue` has been set. Without it, a batch job from a Slurm command never runs again,
// unless it has asked for other restarts.
void settle_requeue_flag(const Tables& tables, JobSpec& spec);
// The part of a job's options that its steps get.
Recovery recovery_of_steps(const JobSpec& job);

struct Restart {
  bool wanted = false;
  bool retry = false;  // it uses one of Recovery::retries
  CodedText reason;    // why the job waits; empty: for the reason that its attempt ended with
  CodedText refusal;   // why a job that asks for a restart does not get one
};
// For a job whose attempt ends with this outcome. requested: by a user or a preemption.
Restart decide_restart(const Tables& tables, const Job& job, JobState outcome, Why why,
                       bool requested);
// Counts the retry of a job that waits again, and applies its delay and its added memory.
void prepare_retry(ApplyContext& context, Job& job, Why failure);
// The delay that prepare_retry() last gave the job, or 0.
int64_t last_retry_delay_ms(const Job& job);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_RECOVERY_H_
