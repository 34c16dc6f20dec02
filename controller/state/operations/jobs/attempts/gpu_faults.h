// What the failure of its GPUs does to a job. docs/internals/attempts.md explains it. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_GPU_FAULTS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_GPU_FAULTS_H_

#include "controller/state/tables/tables.h"

namespace xce::state {

// Refuses a description of devices that is too large or contradicts itself.
Result check_hardware(const Hardware& hardware);

// The host has reported its devices. Stops offering the GPUs with a fault or a warning, and stops
// the jobs of those with a fault. A job that has not started yet is left to its worker, which
// returns it to the queue.
void on_hardware(ApplyContext& context, Host& host);
// The job has just started. Stops it if one of its GPUs has failed since it was placed.
void check_gpus_at_start(ApplyContext& context, Job& job);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_GPU_FAULTS_H_
