// What a worker needs to know of a job that it does not have to launch. The full record grows with
// the job's hosts and goes to each of them, which would take quadratic time. PURE.
#ifndef XCE_CONTROLLER_PUSH_JOB_DIGEST_H_
#define XCE_CONTROLLER_PUSH_JOB_DIGEST_H_

#include "libxce/model/job.h"

namespace xce::push {

// Whether the worker of the job's first host may launch it when it sees this record.
bool may_launch(const Job& job);

// The record without its script, environment, options, earlier attempts and lists of hosts. Of its
// allocations, only the first remains.
Job digest_of(Job job);

}  // namespace xce::push

#endif  // XCE_CONTROLLER_PUSH_JOB_DIGEST_H_
