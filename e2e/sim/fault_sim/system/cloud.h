// The provider of all pools, and the truth about their instances (History::instances).
//
// It keeps the protocol of docs/reference/providers.md and nothing more. It is not idempotent, and a
// call may take effect at any time until its deadline, also after its caller has died.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_CLOUD_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_CLOUD_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "e2e/sim/fault_sim/system/cluster_faults.h"
#include "e2e/sim/fault_sim/system/host_faults.h"
#include "e2e/sim/fault_sim/system/pool_checks.h"
#include "e2e/sim/fault_sim/system/scene.h"
#include "scheduler/pipeline/provider.h"

namespace xce::sim {

class Cloud final : public sched::Provider {
 public:
  Cloud(Scene* scene, HostFaults* faults, ClusterFaults* cluster_faults, Workload* workload,
        PoolChecks* checks);

  // On a thread of a simulated scheduler.
  sched::ProviderAnswer call(const sched::ProviderCall& call,
                             const std::atomic<bool>& stop) override;

  // A fault of the group kCloudFault, on a host of `job` if it can. Returns a description, or "".
  std::string cause(EventKind kind, Random& random, JobId job);
  // After the reference state has applied an entry.
  void applied(const state::Applied& applied);
  // Before the other parts of the run are destroyed.
  void end_processes();

 private:
  // Whether this fault happens now. It is then counted.
  bool strikes(Situation fault, uint64_t one_in);
  void kill_a_scheduler();
  std::vector<sched::InstanceReport> carry_out(const sched::ProviderCall& call);
  sched::InstanceReport start(const Pool& pool, const sched::ProviderInstance& wanted);
  sched::InstanceReport stop(const Pool& pool, const std::string& key);
  std::vector<sched::InstanceReport> list(const Pool& pool);
  void boot(const std::string& key, const PoolPlan& plan);
  void take_machine_from(const std::string& key);
  // As take_machine_from(), but as a fault, which may lose the host's jobs.
  void cut_power(const std::string& key);
  void terminate(const std::string& key);

  std::string choose_instance(Random& random, JobId job) const;
  std::string reclaim(const std::string& key, Random& random);
  void send_notice_from(const std::string& key);
  std::string add_stray(Random& random);
  std::string copy_credential(const std::string& key, Random& random);
  void boot_outsider(const std::string& key, const std::string& host, uint64_t duration);

  Scene& scene_;
  HostFaults& faults_;
  ClusterFaults& cluster_faults_;
  Workload& workload_;
  PoolChecks& checks_;
  std::map<std::string, InstanceFacts>& instances_;
  Random random_;
  std::map<std::string, std::unique_ptr<Process>> notice_commands_;  // by key
  // Machines that have the name of a pool's host, but no right to join.
  std::vector<std::unique_ptr<ComputeHost>> outsiders_;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_CLOUD_H_
