// What the simulated processes of one compute host share.
#ifndef XCE_E2E_SIM_FAULT_SIM_HOSTS_SHARED_HOST_H_
#define XCE_E2E_SIM_FAULT_SIM_HOSTS_SHARED_HOST_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "e2e/sim/fault_sim/hosts/compute_host.h"
#include "e2e/sim/fault_sim/hosts/host_disk.h"
#include "e2e/sim/fault_sim/os/process.h"

namespace xce::sim {

class JobRun;

struct SharedHost {
  World* const world;
  Workload* const workload;
  ComputeHost* const self;
  ComputeHost::Options options;
  Random random = world->random().fork();
  Clock clock{world, options.clock_rate_percent};
  HostDisk disk{random.fork()};
  std::string data_dir = "/var/lib/xce";
  std::string boot_id = {};
  SimulatedGpus gpus{options.attrs};
  uint64_t unkillable_until = 0;     // see ComputeHost::make_unkillable()
  uint64_t launches_fail_until = 0;  // see ComputeHost::fail_launches()
  bool is_stopping_worker = false;   // see ComputeHost::stop_worker()
  // The launcher, the shepherds and the guards are threads of this. Null while the power is off.
  std::unique_ptr<Process> jobs = nullptr;
  // By PID. An entry is removed when all of its processes have ended.
  std::map<int32_t, std::shared_ptr<JobRun>> runs = {};
  int32_t last_pid = 0;
  // The shared memory that the data directory names. The shepherds keep theirs when that is wiped.
  std::shared_ptr<worker::Lease> lease = nullptr;
  // Passes an event to the worker daemon. Empty while there is none.
  std::function<void(const worker::HostEvent&)> notify_worker = nullptr;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_HOSTS_SHARED_HOST_H_
