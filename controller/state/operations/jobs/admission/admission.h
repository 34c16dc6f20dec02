// Admission: the rules of queues, accounts and QOS that a job must meet each time it starts to wait.
// Every route into PENDING passes admit(). Before cluster version 0.5, only submissions and some
// modifications did. PURE.
//
//   route      closed queue   job counts   time limit above the queue's   if not admitted
//   kSubmit    refuses        count        refuses                        refused
//   kRequeue   refuses        count        refuses (*)                    refused
//   kRelease   refuses (*)    -            refuses (*)                    refused; stays held
//   kModify    if it moves    where new    see control.cc                 refused
//   kRepeat    refuses (**)   -            is lowered                     held, or refused
//   kRestart   -              -            is lowered                     held
//
// (*) Unless an administrator asks. Access rules and the limits on a job's size apply to all routes.
// (**) Unless the job restarts automatically.
//
// In old logs, a job with the compatibility 0.4 keeps the terms of its submission: a closed queue
// still runs it, and unless it follows Slurm, only kRequeue checks its time limit and reservation.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_ADMISSION_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_ADMISSION_H_

#include <cstdint>

#include "controller/state/operations/jobs/admission/queue_admission.h"
#include "model/types/command.h"

namespace xce::state {

struct ApplyContext;
struct Tables;

// Checks the job, and fills in the defaults of its queue and account. After a refusal `spec` is
// unspecified. E_XCE_PERM, E_XCE_INVALID, E_XCE_NOENT (queue) or E_XCE_BUSY, with Result.why.
// A success may have a message for the user: see several_queues.h.
Result admit(const Tables& tables, const Admission& admission, JobSpec& spec);

// What admit() costs for a job that was admitted before, in the units of work_budget.h.
uint64_t admission_work(const Tables& tables, const JobSpec& spec);

// admit() for a job that starts to wait without a request, with its owner's rights. The owner's
// groups are unknown here, so a queue that admits any group admits the job.
Result admit_automatically(const Tables& tables, Route route, JobSpec& spec,
                           const Job* job = nullptr);

// Holds a job that has just started to wait without a request, unless it is admitted. Its owner can
// release it once it would be. Does nothing before cluster version 0.5.
// is_new: it is the next job of a recurring one.
void admit_or_hold(ApplyContext& context, Job& job, Route route, bool is_new = false);

// Whether the job, which has no hosts yet, can always be read back: E_XCE_INVALID.
Result check_size(const Job& job);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_ADMISSION_H_
