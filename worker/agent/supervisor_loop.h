// The thread that owns the jobs of this host: it feeds worker/lifecycle/supervision.h with the
// host's events and with what other threads post. It never waits for a controller.
//
// Threads: run() is the loop. The functions below it may be called from any thread.
#ifndef XCE_WORKER_AGENT_SUPERVISOR_LOOP_H_
#define XCE_WORKER_AGENT_SUPERVISOR_LOOP_H_

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "worker/lifecycle/stall_watch.h"
#include "worker/lifecycle/supervision.h"
#include "worker/shepherd/system_clocks.h"

namespace xce::worker {

class SupervisorLoop : private Supervision::Daemon {
 public:
  struct OutputFiles {
    Key key;
    std::string stdout_file, stderr_file;
    bool ended = false;
  };

  SupervisorLoop(Supervision::Settings settings, std::unique_ptr<JobHost> host, Journal* journal,
                 StallWatch::Limits stall_limits = {});

  // The handlers are set before run(), and called on its thread.
  // New reports may be pending.
  void set_reports_handler(std::function<void()> handler) { on_reports_ = std::move(handler); }
  // fault() has changed.
  void set_fault_handler(std::function<void()> handler) { on_fault_ = std::move(handler); }
  // Lifecycle::needs_fast_hellos() has changed.
  void set_fast_hellos_handler(std::function<void(bool fast)> handler) {
    on_fast_hellos_ = std::move(handler);
  }

  // Starts the launcher and takes up the jobs found on disk. Before run().
  absl::Status start();
  // The loop, until stop(). Jobs keep running afterwards.
  void run();

  void stop();
  // Passes on what the controllers say. A lease is extended before this returns.
  void post(Input input);
  // Checks whether the loop is stuck. To be called before each heartbeat. fault() includes the
  // result, and a change calls no handler. After kSilent, the worker must join again.
  Stall check_stall();
  // Whether the last check said kSilent.
  bool silent() const;
  // Why this host can start no jobs now; "": it can.
  std::string fault() const;
  bool has_lease_expired() const;
  // Attempts that have not ended, also of jobs whose script runs on another host, and of
  // jobs that have been posted but not yet handled.
  std::vector<Key> alive() const;
  // Whether one of them has processes on this host, or may get some. Only the controllers can start
  // or end the others, including those that are paused for their lease.
  bool has_processes() const;
  // For Join::results: the oldest unconfirmed reports of how scripts ended, up to 256 KiB.
  std::vector<Report> results() const;
  // Where the newest attempt of a job writes, if the job is known here.
  std::optional<OutputFiles> output_files(JobId job) const;
  // How often to post GpusSampled; 0: no job holds a GPU.
  int64_t gpu_sample_period_ms() const { return gpu_sample_period_ms_; }

 private:
  void exclusively(absl::FunctionRef<void()> change) override;
  bool has_lost_contact() const override;
  void reports_committed() override;
  void fault_changed(const std::string& fault) override;
  void fast_hellos_changed(bool fast) override;
  void log(Supervision::Severity severity, const std::string& text) override;

  bool stopping() const;
  void handle_inputs();

  const std::string data_dir_;
  const std::unique_ptr<JobHost> host_;
  Journal* const journal_;
  const SystemClocks clocks_;
  std::function<void()> on_reports_, on_fault_;
  std::function<void(bool)> on_fast_hellos_;

  // Other threads hold it to use supervision_. Nobody holds it during I/O.
  mutable absl::Mutex mutex_;
  Supervision supervision_;
  std::deque<Input> inputs_ ABSL_GUARDED_BY(mutex_);
  std::optional<Key> handling_ ABSL_GUARDED_BY(mutex_);  // the job of the input being handled
  std::atomic<uint64_t> progress_{0};
  std::atomic<int64_t> gpu_sample_period_ms_{0};
  StallWatch stall_watch_ ABSL_GUARDED_BY(mutex_);
  Stall stall_ ABSL_GUARDED_BY(mutex_) = Stall::kNone;
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
  std::string fault_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace xce::worker

#endif  // XCE_WORKER_AGENT_SUPERVISOR_LOOP_H_
