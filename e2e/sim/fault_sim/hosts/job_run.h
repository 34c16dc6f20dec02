// One launched attempt on a simulated host: its shepherd and its guard, which run the real
// decisions (worker/lifecycle/shepherding.h and guarding.h), and the job's processes.
#ifndef XCE_E2E_SIM_FAULT_SIM_HOSTS_JOB_RUN_H_
#define XCE_E2E_SIM_FAULT_SIM_HOSTS_JOB_RUN_H_

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "e2e/sim/fault_sim/hosts/payload.h"
#include "e2e/sim/fault_sim/hosts/shared_host.h"
#include "worker/lifecycle/guarding.h"
#include "worker/lifecycle/shepherding.h"

namespace xce::sim {

class JobRun final : private worker::ShepherdedJob, private worker::GuardedShepherd {
 public:
  // Forks the shepherd, and adds the run to `host->runs`. Returns its PID.
  static int32_t start(SharedHost* host, worker::Key key, std::shared_ptr<JobDirectory> directory);

  JobRun(SharedHost* host, worker::Key key, int32_t pid, std::shared_ptr<JobDirectory> directory);

  worker::Key key() const { return key_; }
  const std::string& data_dir() const { return data_dir_; }  // of the worker that started it
  uint64_t cluster_id() const { return spec_.cluster_id; }
  // Null before the shepherd has forked the job.
  Payload* payload() const { return payload_.get(); }
  bool has_processes() const { return payload_ != nullptr && !payload_->end(); }
  bool has_shepherd() const { return !shepherd_exited_; }
  // Whether the process that the launcher started lives: the guard, or else the shepherd.
  bool has_leader() const { return leased_ ? !guard_exited_ : !shepherd_exited_; }
  // Records its processes as worker/shepherd/survivors.h does.
  void note_survivors() { survivor_since_ = std::min(survivor_since_, host_->world->now()); }
  // UINT64_MAX unless such processes still exist.
  uint64_t survivor_since() const { return has_processes() ? survivor_since_ : UINT64_MAX; }
  // Makes the leader's exit an event for the worker.
  void set_watched(bool watched) { watched_ = watched; }
  void terminate_leader();
  // See ComputeHost::ask_shepherd().
  stream::StopKind ask(const stream::StopRequest& request);
  // A shepherd that waits for the disk dies only when that call returns.
  void signal_shepherd(Signal signal) override;

 private:
  void run_shepherd();
  void run_guard();
  void process_exited(bool leader);
  void remove_if_over();
  bool dead() const { return killed_ || Process::current()->ending(); }
  void wake_shepherd();
  void write_status(const worker::Status& records);
  // Waits until this many of the background writes have ended.
  void wait_for_writes(size_t count);

  Wakeup wait(int64_t timeout_ms) override;
  std::string read_orders() override;
  std::optional<worker::Lease> read_lease() override;
  void answer(stream::StopKind verdict) override { answer_ = verdict; }
  void mark_tasks(stream::StopKind kind) override;
  Start look_at_start() override;
  void allow_start() override;
  bool opened_files() const override { return payload_->opened(); }
  std::optional<StartFailure> start_failure() const override { return std::nullopt; }
  Reaped reap() override;
  void signal_all(uint32_t signal, bool spare_session) override;
  void signal_script(uint32_t signal) override { signal_all(signal, false); }
  void kill_cgroup() override {}
  bool needs_polling() const override { return false; }
  Excess measure() override { return {}; }
  void announce_stop(const worker::ShepherdSpec& /*spec*/, StopCause /*cause*/,
                     const worker::HostFault& /*fault*/) override {}
  worker::StatusStarted describe_start(bool alive) override;
  void describe_exit(const worker::ShepherdSpec& spec, const worker::Course& course,
                     worker::StatusExit* exit) override;
  void append_status(const worker::Status& records) override;
  void publish_in_background(const worker::Status& records) override;
  void sync_status() override;
  void notify_worker() override;

  bool wait_for_signal(int64_t timeout_ms) override;
  void signal_job(uint32_t signal) override;
  std::optional<End> reap_shepherd() override;
  void kill_inherited() override;

  SharedHost* const host_;
  const worker::Key key_;
  const int32_t pid_;
  const std::string data_dir_ = host_->data_dir;
  const std::shared_ptr<JobDirectory> directory_;
  const worker::ShepherdSpec spec_;
  const bool leased_;
  const std::shared_ptr<const worker::Lease> lease_;
  std::shared_ptr<Payload> payload_;
  bool watched_ = false;
  uint64_t survivor_since_ = UINT64_MAX;

  // The shepherd waits on directory_, as it does for its FIFO.
  Wakeup signals_;
  stream::StopKind answer_ = stream::StopKind::kNone;
  bool news_ = false, asked_ = false, start_seen_ = false, reaped_ = false;
  bool killed_ = false, shepherd_exited_ = false;
  size_t writes_begun_ = 0, writes_ended_ = 0;  // in the background
  // The guard waits on this object.
  bool guard_terminated_ = false, guard_exited_ = false;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_HOSTS_JOB_RUN_H_
