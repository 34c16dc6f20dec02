// The guard of a job that may be started elsewhere once its lease has run out: the parent of its
// shepherd. Whichever of the two is killed, the other ends the whole job, without a worker, a
// launcher or a controller: docs/internals/execution.md. For a single-threaded
// process.
#ifndef XCE_WORKER_SHEPHERD_GUARD_H_
#define XCE_WORKER_SHEPHERD_GUARD_H_

#include <sys/types.h>

#include "worker/common/job_files.h"
#include "worker/shepherd/lease.h"

namespace xce::worker {

// Forks. The child returns its guard's pid and goes on as the shepherd: it gets SIGTERM when its
// guard dies. The calling process becomes the guard and ends with the shepherd. 0: no process can
// be made.
pid_t start_guarded(const LeaseReader& lease, const ShepherdSpec& spec);

}  // namespace xce::worker

#endif  // XCE_WORKER_SHEPHERD_GUARD_H_
