// The changes of a job's state that several operations share. Each keeps the tables consistent and
// touches what it changes. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_MOVES_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_MOVES_H_

#include <cstdint>
#include <vector>

#include "controller/state/tables/tables.h"

namespace xce::state {

void place(ApplyContext& context, Job& job, std::vector<Alloc> allocs);  // waiting -> STARTING
void release_hosts(ApplyContext& context, Job& job);  // gives back what it holds; the record stays
// restarts: the caller lets the job wait again afterwards.
void end_job(ApplyContext& context, Job& job, JobState outcome, int64_t end_ms, CodedText reason,
             bool restarts = false);
// A job ended, or gave up its hosts: its steps are killed.
void kill_steps(ApplyContext& context, const Job& job);
// Starts or releases what has waited for the end of this step.
void step_ended(ApplyContext& context, Job& step);
void wait_again(ApplyContext& context, Job& job,
                CodedText reason);  // ended -> PENDING, a new attempt to come
// The job's attempt is no more, and nobody knows what became of it: LOST, or PENDING for jobs that
// are requeued (they asked for it, or a person has), or KILLED when that was wanted.
void lose_job(ApplyContext& context, Job& job, int64_t end_ms, const CodedText& reason);
// A job that was dispatched and not started waits again, as if it had never been dispatched. Its
// next launch gets the same attempt number, and the signals that were sent to this one.
void give_back(ApplyContext& context, Job& job, CodedText reason);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_MOVES_H_
