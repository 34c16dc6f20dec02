// Job control: kill, suspend, resume, hold, release, requeue and modify. PURE. Users control their
// own jobs, administrators all.
//
//           waiting             holding hosts                                    ended
//           (PENDING, HELD)     (STARTING, RUNNING, SUSPENDED)
//  kill     KILLED at once      the worker is asked to (desired KILL)            success, count 0
//  signal   KILLED at once      it gets it, and goes on or not; KILL kills       success, count 0
//  suspend  refused: hold it    the worker is asked to (desired SUSPEND)         refused
//  resume   refused             desired RUN, if it was to be suspended           refused
//  hold     HELD                HELD when it waits again                         refused
//  release  PENDING             no longer held later                             refused
//  requeue  refused: it waits   killed; waits again when that is reported,       waits again
//                               unless a later kill ends it for good
//  requeue and hold: the same, and HELD
//  modify   XCE_JOB_CHANGES     priority, name, comment; less time, by an        refused
//                               administrator also more
//
// A job that waits again keeps its id, its submission and its attempt number, and counts as new for
// everything else. What is already so is success without a change. With several ids each job is
// judged for itself: if any could be changed, or needed no change, the result is success, and count
// and message tell the rest; if none, the first refusal is the result. Tasks of an array that are
// one record are judged and changed as one.
//
// Until the cluster's version is 0.3 a signal is a request to kill, and a running job cannot be held
// (rules.h).
//
// The owner cannot undo an administrator's hold, suspension or kill (holds.h), and only an
// administrator raises a priority above 0. A release, requeue or modification must be admitted
// (admission.h).
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_CONTROL_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_CONTROL_H_

#include "controller/state/tables/tables.h"

namespace xce::state {

// A job's request, with the fields that the mask names taken from `to`.
JobSpec with_changes(const JobSpec& spec, const JobSpec& to, uint32_t mask);

// Whether the submit filter sets a new limit for the memory of retries. A request carries only one
// such limit, so it must name a single job or array.
bool renews_retry_limit(const JobControl& control);

// Whether this is a requeue that may name archived and downstream jobs: docs/internals/requeues.md.
bool is_unit_requeue(const JobControl& control);

// Whether the control's changes apply to a task of this record, because it is not only downstream.
// The IDs of a unit requeue must be sorted.
bool is_selected(const JobControl& control, const Job& record);

// Finds what control_jobs() would do, and changes nothing. Fails only if the request as a whole is
// invalid. Of the control's precondition, it matters only whether there is one.
Result preview_control(ApplyContext& context, const Command& command, const JobControl& control,
                       ChangePreview* preview);

// Result.count: jobs changed. E_XCE_STALE: the precondition is not the digest of the preview.
// E_XCE_NOENT, E_XCE_PERM, E_XCE_INVALID.
Result control_jobs(ApplyContext& context, const Command& command, const JobControl& control);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_CONTROL_H_
