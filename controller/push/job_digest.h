// Short forms of a job for daemons. The records of a job and of each part of its steps list all of
// its hosts, so sending them whole would take quadratic time. PURE.
#ifndef XCE_CONTROLLER_PUSH_JOB_DIGEST_H_
#define XCE_CONTROLLER_PUSH_JOB_DIGEST_H_

#include "model/types/job.h"

namespace xce::push {

// Whether the worker of the job's first host may launch it when it sees this record.
bool may_launch(const Job& job);

// The record of a step without the lists that have an entry for each host of its job.
Job without_step_lists(Job step);

// For a worker that does not launch the job: the record without its script, environment, options,
// earlier attempts and lists of hosts. Of its allocations, only the first remains. What a prolog
// needs is kept (submission/layout/job_hosts.h).
Job digest_of(Job job);
// The allocation at `place`; null if the digest has it already, or the job has no such place.
const Alloc* alloc_beyond_digest(const Job& job, size_t place);

// The digest of a job with the allocation of the host at this place added.
Job digest_at(Job digest, const Job& job, size_t place);

// A task of a sample sheet with only its own row, so that the whole sheet is not sent for each task.
Job without_other_rows(Job job);

}  // namespace xce::push

#endif  // XCE_CONTROLLER_PUSH_JOB_DIGEST_H_
