// The decisions of a job's shepherd, from the fork of the job's first process to the record of its
// end: when the job may start, which signals it gets for orders, limits and leases, and what is
// written to its status file. It gives the verdict on every stop (e2e/sim/verdict/README.md).
//
// PURE: the job's processes and files are behind ShepherdedJob. Not thread safe.
#ifndef XCE_WORKER_LIFECYCLE_SHEPHERDING_H_
#define XCE_WORKER_LIFECYCLE_SHEPHERDING_H_

#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>

#include "model/stream/stop_kind.h"
#include "model/types/signals.h"
#include "worker/lifecycle/clocks.h"
#include "worker/lifecycle/job_end.h"
#include "worker/lifecycle/job_records.h"
#include "worker/lifecycle/lease.h"

namespace xce::worker {

// The processes and files of one attempt. The real one is in worker/shepherd/shepherd.cc; the
// simulator has another. An implementation makes no decisions.
class ShepherdedJob {
 public:
  struct Wakeup {
    bool hangup = false;      // the shepherd got SIGHUP: its guard has paused the job
    bool terminate = false;   // the shepherd got SIGTERM or SIGINT
    bool guard_died = false;  // with terminate
    bool orders = false;      // read_orders() has some
    std::optional<stream::StopRequest> request = {};  // from a command in the job; needs answer()
  };
  struct Reaped {
    std::optional<ProcessEnd> first;  // the first process has ended since the last call
    bool none_left = false;
  };
  enum class Start : uint8_t {
    kNoNews,
    kAsks,  // its files are open, and it waits for allow_start()
    kRuns,  // it has executed the job's program
  };
  struct StartFailure {
    CodedText message;
    int32_t exit_code = 0;
    bool host_at_fault = false;
  };
  struct Excess {
    bool memory = false, processes = false;
  };

  virtual ~ShepherdedJob() = default;

  // Waits for a signal, an order, news of a process, or the timeout. Negative: no timeout.
  virtual Wakeup wait(int64_t timeout_ms) = 0;
  // The bytes that have arrived, which may end within a line. Does not wait.
  virtual std::string read_orders() = 0;
  virtual std::optional<Lease> read_lease() = 0;
  virtual void answer(stream::StopKind verdict) = 0;
  // Tells a step's xce_step why its tasks are about to be signalled.
  virtual void mark_tasks(stream::StopKind kind) = 0;

  virtual Start look_at_start() = 0;
  virtual void allow_start() = 0;
  virtual bool opened_files() const = 0;
  virtual std::optional<StartFailure> start_failure() const = 0;

  virtual Reaped reap() = 0;
  // Signals every process. With `spare_session`, SIGKILL spares those that close the PAM session.
  virtual void signal_all(uint32_t signal, bool spare_session) = 0;
  // The same for a signal that the job's steps get from their own shepherds. It is marked, so that
  // srun does not forward it to them.
  virtual void signal_beside_steps(uint32_t signal) { signal_all(signal, false); }
  // Sends the SIGTERM of a stop, except to tasks that already got it through srun.
  virtual void signal_stop(bool with_steps) {
    if (with_steps) return signal_beside_steps(kSigTerm);
    signal_all(kSigTerm, false);
  }
  // Remembers which processes are stopped now.
  virtual void note_stopped_processes() {}
  // Sends SIGCONT to all others.
  virtual void continue_other_processes() { signal_all(kSigCont, false); }
  virtual void signal_script(uint32_t signal) = 0;
  virtual void kill_cgroup() = 0;
  // Whether some limit must be enforced by calling measure(), for lack of a cgroup.
  virtual bool needs_polling() const = 0;
  virtual Excess measure() = 0;
  // Writes why the job is stopped to its error output.
  virtual void announce_stop(const ShepherdSpec& spec, StopCause cause, const HostFault& fault) = 0;

  // The start record, except for its time. `alive`: the first process has not been reaped.
  virtual StatusStarted describe_start(bool alive) = 0;
  // Calls describe_end() with the host's evidence, and adds the CPU time and the peak memory.
  virtual void describe_exit(const ShepherdSpec& spec, const Course& course, StatusExit* exit) = 0;
  // Appends the records to the status file, without a sync.
  virtual void append_status(const Status& records) = 0;
  // Appends the records and notifies the worker, but returns at once. Later writes follow this one.
  virtual void publish_in_background(const Status& records) = 0;
  virtual void sync_status() = 0;
  virtual void notify_worker() = 0;
};

// The record of an attempt that could not be started.
StatusExit exit_of(const ShepherdedJob::StartFailure& failure, int64_t time_ms);

// Appends the records that end an attempt, notifies the worker, and syncs them.
void record_end(ShepherdedJob* job, const Status& records);

class Shepherding {
 public:
  // To be constructed just before the first process is forked.
  Shepherding(ShepherdSpec spec, ShepherdedJob* job, const Clocks* clocks);

  // Supervises the job until its end is recorded. `reusable`: this process can take further jobs.
  // Returns true if it may.
  bool run(bool reusable);

 private:
  static constexpr int64_t kNever = INT64_MAX;
  enum class Verdict : uint8_t { kNone, kInNotice, kStopping };

  int64_t now_ms() const { return clocks_->monotonic_ms(); }
  bool done() const { return first_ended_ && none_left_; }
  bool gets_slurm_signals() const;
  int64_t timeout_ms() const;
  void take_signals(const ShepherdedJob::Wakeup& wakeup);
  void take_request(const stream::StopRequest& request);
  void reap();
  bool poll_script();
  bool ended_before_kill() const;
  void look_at_start();
  void record_start();
  void publish(const Status& records);
  void on_time();
  void keep_limits(int64_t now_ms);
  bool finish(bool reusable);

  bool may_outlast_job() const;
  bool watches_lease() const { return spec_.leased() || may_outlast_job(); }
  int64_t lease_left_ms();
  void keep_leases();
  void set_paused(bool paused);
  void note_own_stops();
  void count_pause();
  void abandon();
  int64_t grace_left_ms() const;

  void read_orders();
  void obey(const std::string& order);
  void kill_job(uint32_t signal);
  void signal_part(uint32_t signal, SignalTo to);
  void pass_on_next();
  void pass_on(uint32_t signal, SignalTo to);
  void set_suspended(bool suspended);
  void set_limit(uint32_t seconds);
  uint32_t limit_for(uint32_t ordered_s, uint64_t restore_id);
  stream::StopKind stop_kind() const;
  void give_verdict(bool in_notice);
  void give_notice(uint32_t notice_s);
  void stop_at_time_limit();
  void stop_for_host(const std::string& host);
  void announce();
  void terminate();    // SIGTERM, and SIGKILL after the grace period
  void start_sweep();  // SIGKILL, repeatedly until no process is left
  void signal_all(uint32_t signal);

  ShepherdSpec spec_;
  ShepherdedJob* const job_;
  const Clocks* const clocks_;
  std::string orders_;  // received, not yet whole lines
  Course course_;

  int64_t start_ms_ = 0, end_ms_ = 0;
  Status last_records_;  // has the start, if that was seen together with the end
  int64_t warn_at_ = kNever, limit_at_ = kNever, kill_at_ = kNever, sweep_at_ = kNever;
  int64_t give_up_at_ = kNever, measure_at_ = kNever, lease_look_at_ = kNever;
  int64_t notice_ends_at_ = kNever;
  int64_t overdue_at_ = kNever;                   // see may_outlast_job()
  int64_t stop_at_ = kNever;                      // SIGSTOP follows SIGTSTP
  uint32_t clock_stopped_s_ = 0;                  // see ClockStops
  int64_t own_stops_ms_ = 0, stopped_at_ms_ = 0;  // the same, as this shepherd has measured it
  std::set<uint32_t> earlier_limits_s_;
  std::deque<NumberedSignal> queued_signals_;  // see kSignalGapMs
  int64_t next_signal_at_ = 0;
  uint64_t limit_restore_id_ = 0;             // the restore that the last limit came from
  std::optional<uint32_t> outdated_limit_s_;  // of that restore's backup, until a user changes it
  bool clock_stopped_ = false, limit_changed_ = false;
  bool first_ended_ = false, none_left_ = false, terminating_ = false, suspended_ = false;
  bool asks_to_start_ = false, started_ = false, warned_ = false, announced_ = false;
  bool killed_outright_ = false;         // SIGKILL was ordered, and no SIGTERM before it
  uint32_t signals_ = 0;                 // the number of the last one
  uint64_t signals_restore_id_ = 0;      // the restore since which that number counts
  Lease lease_;                          // as last read
  bool paused_ = false;                  // its lease has expired: nothing may continue it
  bool keeps_own_stops_ = false;         // what was stopped before the pause stays so after it
  std::optional<int64_t> paused_at_ms_;  // unless the pause is part of one by an administrator
  int64_t lease_paused_ms_ = 0;          // the finished pauses, which the time limit omits
  bool abandoned_ = false;   // another attempt may start soon, which shortens the grace period
  bool with_steps_ = false;  // the job's steps have their own order to stop
  uint32_t earliest_s_ = 0;  // see earliest_timeout_s()
  uint32_t notice_s_ = 0;    // of the next order to kill
  Verdict verdict_ = Verdict::kNone;
  StopCause cause_ = StopCause::kNone;
  HostFault fault_;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_LIFECYCLE_SHEPHERDING_H_
