// A simulated machine that runs the real scheduler: its session, pipeline and policy.
#ifndef XCE_E2E_SIM_FAULT_SIM_SCHEDULER_HOST_H_
#define XCE_E2E_SIM_FAULT_SIM_SCHEDULER_HOST_H_

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "e2e/sim/fault_sim/os/clients.h"
#include "e2e/sim/fault_sim/os/process.h"
#include "scheduler/policy/pass/pass.h"

namespace xce::sched {
class Pipeline;
class Provider;
}  // namespace xce::sched

namespace xce::sim {

class SchedulerHost {
 public:
  struct Options {
    std::string name;
    HostId address = 0;
    sched::PassOptions round = {};
    int64_t fair_share_half_life_ms = 0;
    sched::Provider* provider = nullptr;  // of all pools
  };

  SchedulerHost(World* world, Clients* clients, Options options);
  SchedulerHost(const SchedulerHost&) = delete;
  SchedulerHost& operator=(const SchedulerHost&) = delete;
  ~SchedulerHost() { kill(); }

  // Each does nothing if the scheduler is in that state already.
  void start();
  void kill();
  void set_paused(bool paused);

  // How often a scheduler on this machine resumed its events without loading the state again.
  uint64_t resumes() const;
  // The jobs and queues that sprio would list now. Empty if the scheduler does not run.
  std::vector<std::pair<JobId, std::string>> line(int64_t now_ms) const;
  const std::string& name() const { return options_.name; }
  HostId address() const { return options_.address; }

 private:
  void run_daemon();

  World* const world_;
  Clients* const clients_;
  const Options options_;
  const Clock clock_;
  std::unique_ptr<Process> process_;
  sched::Pipeline* pipeline_ = nullptr;  // while it runs
  uint64_t earlier_resumes_ = 0;         // of processes that have ended
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SCHEDULER_HOST_H_
