// Why a waiting job is HELD, and the orders of administrators. These rules apply from cluster
// version 0.5. PURE.
//
// A waiting job is HELD exactly if one of three independent flags is set:
//
//   user_hold            set by its owner, or by admit_or_hold(); its owner can release it
//   admin_hold           only an administrator can release it
//   awaits_earlier_run   until the steps of its last attempt have ended, or until nothing of
//                        AttemptLog::predecessor can still be running (unfenced.h)
//
// On a job that runs or has ended, a hold takes effect when the job waits again. admin_suspend then
// becomes admin_hold. admin_kill stays until an administrator requeues the job. Job::why and
// Job::reason only describe the flags, except that the code kRestoredHeld marks a user_hold that a
// restore has set.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_HOLDS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_HOLDS_H_

#include "controller/state/tables/tables.h"

namespace xce::state {

// What releases before 0.5 recorded instead of admin_kill.
inline bool was_killed_by_root(const Job& job) { return job.ended_by == 1 && job.spec.uid != 0; }

// Gives a waiting job the state that its flags call for, and a new version.
void apply_holds(ApplyContext& context, Job& job);
// The same for a job whose attempt is over. `reason`: why it waits again.
void apply_holds_after_attempt(ApplyContext& context, Job& job, CodedText reason);

// Lets a waiting record wait for the job `predecessor`.
void await_predecessor(ApplyContext& context, Job& job, JobId predecessor);
// Whether a --no-kill job waits for the steps that its last attempt has left on a lost host.
inline bool awaits_lost_steps(const Job& job) {
  return job.attempts->predecessor == job.id && job.spec.recovery->no_kill;
}
// Ends the waits for those of ApplyContext::awaited that cannot run any more. Runs after each command.
void end_waits(ApplyContext& context);

// Derives the flags from the records of older releases. Runs once, when the version reaches 0.5.
void convert_holds_of_04(ApplyContext& context);

// If a waiting job's reservation no longer exists, removes it from the job and holds the job.
void hold_if_reservation_is_gone(ApplyContext& context, Job& job);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_HOLDS_H_
