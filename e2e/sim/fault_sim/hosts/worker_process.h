// A simulated xcecd: the real worker's threads, wired together as in worker/main.cc.
#ifndef XCE_E2E_SIM_FAULT_SIM_HOSTS_WORKER_PROCESS_H_
#define XCE_E2E_SIM_FAULT_SIM_HOSTS_WORKER_PROCESS_H_

#include <vector>

#include "e2e/sim/fault_sim/hosts/shared_host.h"
#include "e2e/sim/fault_sim/os/clients.h"
#include "e2e/sim/fault_sim/os/process.h"
#include "model/types/push.h"

namespace xce::worker {
class Connector;
class SupervisorLoop;
}  // namespace xce::worker

namespace xce::sim {

class WorkerProcess {
 public:
  // Starts the process.
  WorkerProcess(SharedHost* host, Clients* clients);
  WorkerProcess(const WorkerProcess&) = delete;
  WorkerProcess& operator=(const WorkerProcess&) = delete;
  // Kills it.
  ~WorkerProcess();

  void set_frozen(bool frozen) { process_.set_frozen(frozen); }

 private:
  void main();
  HostAttrs attributes() const;
  void answer_queries(client::Link* link);
  void sample_gpus(worker::SupervisorLoop* supervisor);

  SharedHost* const host_;
  Clients* const clients_;
  Process process_;
  worker::SupervisorLoop* supervisor_ = nullptr;  // while main() has one
  worker::Connector* connector_ = nullptr;        // likewise
  std::vector<OutputQuery> queries_;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_HOSTS_WORKER_PROCESS_H_
