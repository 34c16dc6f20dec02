// The life of the jobs of one host, as a pure state machine: (jobs known here, event) -> actions.
//
// Two sides meet here. The controller says what it wants, level triggered: "job 17, attempt 2, is
// yours and should run". The shepherds say what happens: started, suspended, ended. The machine
// compares and says what to do: launch, signal, report, clean up. It keeps three promises: an
// attempt is started once at most, every end is reported, and what the controller no longer counts
// as ours is killed.
//
// PURE: no clock, no I/O; times come in with events, reports go out as actions without a sequence
// number (the outbox gives them one). Not thread safe: the supervisor's loop owns it.
#ifndef XCE_WORKER_LIFECYCLE_LIFECYCLE_H_
#define XCE_WORKER_LIFECYCLE_LIFECYCLE_H_

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "model/types/command.h"
#include "model/types/job.h"
#include "model/types/signals.h"
#include "model/types/types.h"
#include "worker/lifecycle/job_records.h"

namespace xce::worker {

// One dispatch of one job. Two attempts of a job are two lives: the older is killed, the newer
// runs.
struct Key {
  JobId job = 0;
  uint32_t attempt = 0;
  friend bool operator<(const Key& a, const Key& b) {
    return a.job != b.job ? a.job < b.job : a.attempt < b.attempt;
  }
  friend bool operator==(const Key& a, const Key& b) {
    return a.job == b.job && a.attempt == b.attempt;
  }
};

// Of a step: its job, in whose part of the host it runs; else job 0.
Key job_of_step(const Job& job);

enum class Phase : uint8_t {
  kLaunching,  // its shepherd was asked for and has not reported yet
  kRunning,
  kSuspended,
  kEnded,      // its last report is made and waits for the controller's confirmation
  kElsewhere,  // its first process is another host's; steps of it may run here
};

// ---- events ----

struct Observed {  // the controller's record of a job, from a push, a listing or a question
  Job job;
};
struct Disowned {  // after a join: the controller does not count this attempt as running here
  Key key;
  std::string why;
  bool superseded = false;  // another attempt may be running already
};
struct Found {  // at start: what lies on this host's disk of a job launched before
  Key key;
  Phase phase = Phase::kLaunching;
  bool start_reported = false, suspend_reported = false;
  std::string stdout_file, stderr_file;
  Key part_of{};
  OutputStart output_start = {};
  uint64_t cluster_id = 0;  // under which it was launched; 0: not known
  int64_t started_ms = 0;   // as its shepherd recorded it; 0: not known
  bool leased = false;
  uint16_t port = 0;
};
struct Started {
  Key key;
  int64_t time_ms = 0;
  std::string stdout_file, stderr_file;
  OutputStart output_start = {};
  uint16_t port = 0;
};
struct Suspended {
  Key key;
  int64_t time_ms = 0;
};
struct Resumed {
  Key key;
  int64_t time_ms = 0;
};
struct Stopping {  // a restarted worker repeats it
  Key key;
  StatusStopping verdict;
};
struct LeasePauseEnded {  // a restarted worker repeats it
  Key key;
  uint32_t total_s = 0;  // see Status::lease_paused_s
};
struct Signalled {  // the shepherd has the order with this Order::confirms
  Key key;
  uint32_t number = 0;
};
struct Exited {  // the shepherd's last word
  Key key;
  int64_t time_ms = 0;
  JobState outcome = JobState::kCompleted;
  int32_t exit_code = 0;
  uint32_t exit_signal = 0;
  Usage usage;
  CodedText message;
  Why why = Why::kNone;
};
struct Vanished {  // the shepherd is dead and left no last word, or never came to be
  Key key;
  int64_t time_ms = 0;
  JobState outcome = JobState::kLost;
  CodedText message;
};
struct GivenBack {  // this host cannot start it, through no fault of the job's
  Key key;
  int64_t time_ms = 0;
  CodedText message;
  Why why = Why::kNone;  // kLaunch: its own prolog has failed
};
struct NotLaunched {  // its launch was put off and is dropped: it is launched when observed again
  Key key;
};
struct ControllersReset {};  // they lost their past: what was remembered of ended jobs is void
struct FinalConfirmed {      // the controller has applied the last report of this attempt
  Key key;
};

using Event = std::variant<Observed, Disowned, Found, Started, Suspended, Resumed, Stopping,
                           Signalled, LeasePauseEnded, Exited, Vanished, GivenBack, NotLaunched,
                           FinalConfirmed, ControllersReset>;

// ---- actions ----

struct Launch {  // make the job's directory, remember the attempt durably, then start its shepherd
  Key key;
  Job job;
};
struct Send {  // put into the outbox
  Report report;
};
// The time that a job's limit omits, because an administrator has suspended the job.
struct ClockStops {
  uint32_t finished_s = 0;
  bool stopped = false;
  friend bool operator==(const ClockStops& a, const ClockStops& b) {
    return a.finished_s == b.finished_s && a.stopped == b.stopped;
  }
};
enum class Control : uint8_t { kKill, kSignal, kSuspend, kResume, kLimit };
struct Order {  // to the job's shepherd
  Key key;
  Control control = Control::kKill;
  uint32_t signal = 0;  // of kKill, 0: TERM, then KILL; of kSignal
  uint32_t number = 0;  // of kSignal: the shepherd heeds each once, and not those before it
  SignalTo to = SignalTo::kAll;
  uint32_t time_limit_s = 0;  // of kLimit; 0: none
  ClockStops stops = {};      // of kLimit
  // Of kKill:
  StopCause cause = StopCause::kNone;
  HostFault fault = {};
  bool abandoned = false;  // the controllers may start another attempt: no grace period
  bool with_steps = false;  // the job's steps get an order of their own
  uint64_t restore_id = 0;  // of kSignal: numbers count again after each restore
  uint32_t notice_s = 0;    // of kKill: see AttemptLog::notice_s
  std::optional<uint32_t> earliest_s = {};  // of a step's kLimit: see earliest_timeout_s()
  uint32_t confirms = 0;  // of kSignal: Report::signals once the shepherd has it; 0: no report
};
struct Remove {  // the job's directory is of no more use
  Key key;
};
struct Release {  // nothing of the attempt runs here any more, of a job no step either
  Key key;
};
struct Note {  // for the log
  bool warning = false;
  std::string text;
};
using Action = std::variant<Launch, Send, Order, Remove, Release, Note>;

// ---- the machine ----

struct LocalJob {
  Phase phase = Phase::kLaunching;
  Key part_of{};  // of a step: its job, with which it ends; else job 0
  bool start_reported = false;
  bool leased = false;
  bool orphan = false;             // to be killed whatever the controller says later
  Desired wanted = Desired::kRun;  // by the controller, newest word
  uint32_t wanted_signal = 0;
  Desired ordered = Desired::kRun;  // what the shepherd was last told
  uint32_t ordered_signal = 0;
  uint32_t wanted_notice_s = 0, ordered_notice_s = 0;
  ClockStops wanted_stops, ordered_stops;
  std::optional<uint32_t> earliest_s;  // see Order
  uint32_t wanted_limit_s = 0;
  std::optional<uint32_t> ordered_limit_s;    // nullopt: what its shepherd has is not known here
  std::vector<NumberedSignal> signals;        // that its shepherd may lack
  uint32_t ordered_signals = 0;               // the number of the last one that was ordered
  uint32_t restored_signals = 0;              // see AttemptLog
  bool confirms_signals = false;              // the controllers keep `signals` until then
  uint32_t cpus = 0;       // that it holds of this host; 0: not known yet, as the next
  uint64_t memory_mb = 0;  // a step holds what its job does
  Index modify_index = 0;  // of the controller's newest record seen
  std::string stdout_file, stderr_file;
  OutputStart output_start;
  uint16_t port = 0;
  bool stops_with_steps = false;  // see Order::with_steps
  StopCause cause = StopCause::kNone;
  HostFault fault;
  uint64_t cluster_id = 0;  // under which it was launched; 0: not known
  bool inherited = false;   // from before a restore, and the restored cluster has not listed it
  bool displaced = false;   // the restored cluster has given its number to a new attempt
  uint64_t restore_id = 0;  // the cluster that has restored it, as last observed; 0: none
};

class Lifecycle {
 public:
  explicit Lifecycle(std::string host) : host_(std::move(host)) {}

  // Takes in what happened at `now_ms` (wall clock, for reports) and says what to do, in order.
  std::vector<Action> step(const Event& event, int64_t now_ms);
  // The cluster from which the following events come. Attempts of any other become inherited.
  // Returns whether it replaces another cluster.
  bool set_cluster(uint64_t id);
  uint64_t cluster_id() const { return cluster_id_; }

  const std::map<Key, LocalJob>& jobs() const { return jobs_; }
  const LocalJob* find(Key key) const;
  // Whether the record is of an attempt on this host that has not been seen before.
  bool is_new(const Job& job) const;
  // Whether processes of an abandoned attempt are still being killed.
  bool has_remains() const { return !remains_.empty(); }
  // Whether the controllers need frequent heartbeats: this host belongs to an expedited attempt, or
  // to one whose script failed, even if nothing of it runs here.
  bool needs_fast_hellos() const { return !urgent_.empty(); }
  // The jobs whose CPUs other jobs may use.
  const std::set<Key>& lenders() const { return lenders_; }

 private:
  using Actions = std::vector<Action>;
  void on(const Observed& event, int64_t now_ms, Actions* out);
  void on(const Disowned& event, int64_t now_ms, Actions* out);
  void on(const Found& event, int64_t now_ms, Actions* out);
  void on(const Started& event, int64_t now_ms, Actions* out);
  void on(const Suspended& event, int64_t now_ms, Actions* out);
  void on(const Resumed& event, int64_t now_ms, Actions* out);
  void on(const Stopping& event, int64_t now_ms, Actions* out);
  void on(const LeasePauseEnded& event, int64_t now_ms, Actions* out);
  void on(const Signalled& event, int64_t now_ms, Actions* out);
  void on(const Exited& event, int64_t now_ms, Actions* out);
  void on(const Vanished& event, int64_t now_ms, Actions* out);
  void on(const GivenBack& event, int64_t now_ms, Actions* out);
  void on(const NotLaunched& event, int64_t now_ms, Actions* out);
  void on(const FinalConfirmed& event, int64_t now_ms, Actions* out);
  void on(const ControllersReset& event, int64_t now_ms, Actions* out);

  void observe_unknown(const Job& job, int64_t now_ms, Actions* out);
  void observe_known(Key key, LocalJob* local, const Job& job, Actions* out);
  void take_in(const Job& job, LocalJob* local);
  void displace(Key key, LocalJob* local, int64_t now_ms, Actions* out);
  void disown_older(const Job& job, Actions* out);
  void orphan(const Disowned& event, LocalJob* local, Actions* out);
  void abandon(Key key, LocalJob* local, Actions* out);
  void abandon_steps(Key job, Actions* out);
  void end_steps(Key job, Actions* out);
  void stop_steps(Key job, Actions* out);
  void release(Key key, Key part_of, Actions* out);
  bool has_ended(Key key) const;
  void align(Key key, LocalJob* local,
             Actions* out);  // orders what brings the shepherd to what is wanted
  void align_limit(Key key, LocalJob* local, Actions* out);
  void align_signal(Key key, LocalJob* local, Actions* out);
  void report_start(Key key, LocalJob* local, int64_t time_ms, Actions* out);
  void end(Key key, LocalJob* local, Report report, Actions* out);
  void forget(Key key);
  uint32_t newest_seen(JobId job) const;

  std::string host_;
  uint64_t cluster_id_ = 0;
  std::map<Key, LocalJob> jobs_;
  std::set<Key> remains_, urgent_;  // of jobs_, until they end
  std::set<Key> lenders_;
  std::vector<Key> left_;  // of kElsewhere, and gone in this step: nobody confirms that
  // Newest attempts of jobs already forgotten: a listing read before their end was confirmed must
  // not start them again.
  std::map<JobId, uint32_t> tombstones_;
  std::deque<JobId> tombstone_order_;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_LIFECYCLE_LIFECYCLE_H_
