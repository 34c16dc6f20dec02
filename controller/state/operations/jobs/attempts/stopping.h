// Orders to stop an attempt. attempts.h has what follows when its script has ended. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_STOPPING_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_STOPPING_H_

#include <cstdint>
#include <string>

#include "controller/state/tables/tables.h"

namespace xce::state {

inline constexpr uint8_t kSigkill = 9;

// Whether the job's steps have its grace period too, so that they may outlive its script.
bool steps_have_grace(const Tables& tables, const Job& job);
// Why the job's attempt is being stopped, also if an older release gave the order.
StopCause stop_cause(const Tables& tables, const Job& job);
// Orders the steps of a job to stop, with the job's signal and cause. It does nothing while the job
// awaits its verdict (verdicts.h).
void stop_steps(ApplyContext& context, const Job& job);
// The same if the steps are stopped together with the script. Otherwise they end after it.
void stop_steps_with_script(ApplyContext& context, const Job& job);

// Records why a job or step with `desired` kKill is stopped. A cancel replaces any other cause.
// It replaces any earlier notice (AttemptLog::notice_s) with this one.
void stop_attempt(ApplyContext& context, Job& job, StopCause cause, uint32_t notice_s = 0);
// Stops a running job, with its grace period, so that it waits again.
void preempt_attempt(ApplyContext& context, Job& job, const CodedText& reason,
                     uint32_t notice_s = 0);
// If the job is in a notice of preemption, its stop begins now.
void end_notice(ApplyContext& context, Job& job);
// Sends SIGKILL to a job that is being stopped, and to its steps.
void kill_attempt(ApplyContext& context, Job& job);
// The attempt has lost a host: everything that still runs is killed at once.
void fail_attempt(ApplyContext& context, Job& job, const std::string& host);
// Records the same cause, but leaves the script its grace period. It does not stop the steps.
void stop_for_host(Job& job, const std::string& host);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_STOPPING_H_
