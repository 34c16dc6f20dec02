// A simulated host's disk and processes, as its worker daemon sees them.
#ifndef XCE_E2E_SIM_FAULT_SIM_HOSTS_SIMULATED_JOB_HOST_H_
#define XCE_E2E_SIM_FAULT_SIM_HOSTS_SIMULATED_JOB_HOST_H_

#include <memory>

#include "e2e/sim/fault_sim/hosts/shared_host.h"
#include "worker/lifecycle/job_host.h"

namespace xce::sim {

// For the current process. Once that process is ending, no call has any effect.
std::unique_ptr<worker::JobHost> make_job_host(SharedHost* host);

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_HOSTS_SIMULATED_JOB_HOST_H_
