// A simulated compute host. It runs the real worker's and shepherds' logic over a simulated disk and
// simulated job processes, and makes no decision of its own.
#ifndef XCE_E2E_SIM_FAULT_SIM_HOSTS_COMPUTE_HOST_H_
#define XCE_E2E_SIM_FAULT_SIM_HOSTS_COMPUTE_HOST_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "e2e/sim/fault_sim/hosts/simulated_gpus.h"
#include "e2e/sim/fault_sim/network.h"
#include "e2e/sim/fault_sim/os/clients.h"
#include "e2e/sim/fault_sim/os/clock.h"
#include "e2e/sim/fault_sim/world.h"
#include "model/stream/stop_kind.h"
#include "model/types/host.h"

namespace xce::sim {

class ComputeHost;

// The processes of one attempt of a job or step on one host. The host owns this object, and
// destroys it once they have exited or been killed.
class Program {
 public:
  virtual ~Program() = default;
  // Delivers any signal but SIGKILL, SIGSTOP and SIGCONT. The program may exit, then or later.
  virtual void signal(int number) = 0;
  // True while it gets no CPU: after SIGSTOP, or because the host is frozen.
  virtual void set_stopped(bool stopped) = 0;
  // It ends without exiting: by SIGKILL, or because the host loses power.
  virtual void killed(bool power_lost) = 0;
  // Its shepherd has given a script the verdict `stopping`, or has marked a step's tasks.
  // Unlike the others, this is called from a thread, and must only take note.
  virtual void stop_begins(stream::StopKind /*mark*/) {}
  // The same for a verdict that only begins a notice of preemption.
  virtual void notice_begins() {}
};

// Starts programs. The host calls Workload and Program only from events of the World, never from a
// thread of a simulated process.
class Workload {
 public:
  // Reports the program's own end: an exit code, or the signal that it did not handle. It is called
  // at most once, from an event of the World, and never inside a method of Program.
  using Exit = std::function<void(int code, int signal)>;

  virtual ~Workload() = default;
  // `job` is the record that the worker launched.
  virtual std::unique_ptr<Program> execute(const Job& job, ComputeHost* host, Exit exit) = 0;
  // The site's prolog begins for a job on a host with Options::prolog. Returns its duration.
  virtual uint64_t prolog(const Job& job, ComputeHost* host) = 0;
  // The same for the epilog, which such a host also has.
  virtual uint64_t epilog(JobId /*job*/, uint32_t /*attempt*/, ComputeHost* /*host*/) { return 0; }
  // One of the two has ended. Returns whether it has succeeded.
  virtual bool site_program_ended(JobId /*job*/, uint32_t /*attempt*/, ComputeHost* /*host*/,
                                  bool /*is_epilog*/) {
    return true;
  }
};

class ComputeHost {
 public:
  struct Options {
    HostAttrs attrs;  // name, cpus, memory_mb and gres; a worker_id overrides its own
    HostCredential credential;
    HostId address = 0;
    int64_t clock_rate_percent = 100;
    bool fixed_worker_id = false;  // started with --worker-id, as a diskless host is
    bool prolog = false, prolog_at_placement = false;
    // The site's reboot program, which a thread of the worker calls. Returns its failure, or "".
    std::function<std::string(Index order, const std::string& boot_id)> reboot = nullptr;
    // The utilization of its GPUs by number; -1: unknown. A thread of the worker calls it.
    std::function<std::vector<int>()> gpu_percents = nullptr;
  };

  // All must outlive the host, which is powered off at first.
  ComputeHost(World* world, Clients* clients, Workload* workload, Options options);
  ComputeHost(const ComputeHost&) = delete;
  ComputeHost& operator=(const ComputeHost&) = delete;
  ~ComputeHost();

  const std::string& name() const;
  HostId address() const;
  Clock& clock();
  bool powered() const;
  SimulatedGpus& gpus();
  uint64_t data_directory_id() const;  // 0 until a worker has started on it
  // Since when it has processes that a shepherd or the worker has given up on; UINT64_MAX: none.
  uint64_t survivors_since() const;

  // Each of these may be called in any state, from an event of the World. It does nothing if it does
  // not apply.
  void boot();         // also starts the worker
  void lose_power();   // data that was not synced may be lost
  void kill_worker();  // SIGKILL; shepherds and jobs keep running
  void stop_worker();  // the same, but the worker first saves what it knows of its cluster
  void start_worker();
  // Deletes the worker's data directory. Called only while the host is powered off, or between
  // kill_worker() and start_worker().
  void wipe_data_directory();
  // The worker will start with an empty directory at another path. Called like the previous one.
  void move_data_directory();
  // The worker will start with these settings. Each GPU keeps its number. Called likewise.
  void reconfigure(uint32_t cpus, std::vector<Gres> gres);
  void rename(const std::string& name);  // likewise
  // Becomes a new instance, with an empty disk. Called only while the host is powered off.
  // It takes the CPUs, resources, features and location from `attrs`.
  void reinstall(const HostAttrs& attrs, HostCredential credential);
  // SIGKILL for the shepherd of one running attempt, chosen by `choice`. Its guard survives.
  // Half of the choices send SIGTERM instead, as a shutdown does.
  void kill_shepherd(uint64_t choice);
  // Sends a request to a script's shepherd. Returns its answer to the previous one. Any thread.
  stream::StopKind ask_shepherd(JobId job, uint32_t attempt, const stream::StopRequest& request);
  // A frozen host runs no code, and its clocks keep running. The caller also cuts its links.
  void set_frozen(bool frozen);
  // The true duration of each sync from now on, chosen between the two.
  void set_disk_delay(uint64_t low, uint64_t high);
  // While the disk hangs, syncs do not return. In half of the hangs, writes do not either.
  void set_disk_hung(bool hung);
  // Until then, SIGKILL stops a job's processes from working, but they do not exit.
  void make_unkillable(uint64_t until);
  // Until then, no job can start here, as with a stale mount. Running jobs can start steps.
  void fail_launches(uint64_t until);

 private:
  class Impl;
  const std::unique_ptr<Impl> impl_;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_HOSTS_COMPUTE_HOST_H_
