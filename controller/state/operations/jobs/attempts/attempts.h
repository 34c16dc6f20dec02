// The life of an attempt: when it is over, and whether the job runs again. PURE.
// These rules apply from cluster version 0.4; docs/internals/attempts.md explains them.
//
//   running ──► stopping ──► script ended ──► over: the job ends, or waits for its next attempt
//
// A job keeps its hosts after its script has ended only while it waits for one of these:
//   - a heartbeat from each host, if the script failed on several hosts or with GPUs;
//   - steps that use their grace period;
//   - all steps, if it is expedited, so that it can keep its healthy hosts;
//   - after all of these, the epilogs (epilogs.h).
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_ATTEMPTS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_ATTEMPTS_H_

#include <cstdint>

#include "controller/state/operations/jobs/attempts/stopping.h"
#include "controller/state/tables/tables.h"

namespace xce::state {

// Adds the attempt that the job ended with to its earlier ones. Call it before wait_again().
void record_attempt(const Tables& tables, Job& job);

struct ScriptEnd {
  JobState outcome = JobState::kCompleted;
  Why why = Why::kNone;
  int64_t time_ms = 0;
  CodedText reason;
  bool before_stop = false;  // see Report.beforeStop
};
// The job's script has ended, or is given up.
void end_script(ApplyContext& context, Job& job, ScriptEnd end);
// A prolog of the attempt has failed. The job is stopped and held, or fails if it cannot restart.
// If its script turns out to have completed, it keeps that result.
void stop_for_prolog(ApplyContext& context, Job& job, const CodedText& reason);
// The same, but a job that is still STARTING ends now, because its script will not run.
void fail_prolog(ApplyContext& context, Job& job, const CodedText& reason);
// Ends the attempt of a job whose script has ended, without waiting for anything.
void finish_attempt(ApplyContext& context, Job& job);
// Finishes those of ApplyContext::unsettled that wait for nothing. Runs after each command.
void settle_attempts(ApplyContext& context);

// Adds the usage of the script to that of the steps.
void add_script_usage(const Tables& tables, Job& job, const Usage& usage);
// Adds the usage of a step that has just ended to its attempt.
void add_step_usage(ApplyContext& context, const Job& step);

// JobAction::kCheckpoint, kProgress, kConfirmHosts and kHung. Refuses with E_XCE_STALE unless the
// named attempt has hosts now. A job names it by its number, and the primary by its ID.
bool is_about_attempt(JobAction action);
Result control_attempt(ApplyContext& context, const Command& command, const JobControl& control);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_ATTEMPTS_H_
