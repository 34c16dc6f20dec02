// The supervisor: the loop that owns the jobs of this host. It takes in what the controller wants
// (posted by the connector) and what the shepherds do (FIFO lines, pidfds, a look at everything
// once a second), lets the pure lifecycle decide, and carries the decisions out: launches, orders,
// reports, removals.
//
// It never waits for a controller. Each turn handles all that has come, then commits the outbox
// once; shepherds are asked for and reports become visible to the reporter only after that.
//
// Threads: run() is the loop; stop() and the posting and asking functions may be called from any
// thread.
#ifndef XCE_WORKER_AGENT_SUPERVISOR_H_
#define XCE_WORKER_AGENT_SUPERVISOR_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "worker/agent/host_health.h"
#include "worker/agent/job_store.h"
#include "worker/agent/launcher_client.h"
#include "worker/agent/outbox.h"
#include "worker/agent/private_tmp.h"
#include "worker/agent/processors.h"
#include "worker/agent/site.h"
#include "worker/lifecycle/lifecycle.h"
#include "worker/shepherd/lease.h"
#include "worker/shepherd/process_tree.h"

namespace xce::worker {

class Supervisor {
 public:
  struct Options {
    std::string data_dir;  // locked by the caller
    std::string host;
    std::string shepherd_binary;
    JobSettings jobs;
    HostHealth::Options health;
    int look_ms = 1000;   // between two looks at every job
    std::string boot_id;  // of this boot; "": as the kernel says
    Site::Settings site;
    std::shared_ptr<Processors> processors;  // that jobs are bound to; null: to none
  };
  struct OutputFiles {
    std::string stdout_file, stderr_file;
    bool ended = false;
  };

  Supervisor(Options options, Outbox* outbox);
  ~Supervisor();

  // Called, on the loop's thread, when new reports may be pending. Set before run().
  void set_reports_handler(std::function<void()> handler) { on_reports_ = std::move(handler); }

  // Called, on the loop's thread, when fault() has changed. Set before run().
  void set_fault_handler(std::function<void()> handler) { on_fault_ = std::move(handler); }

  // Called, on the loop's thread, when Lifecycle::needs_fast_hellos() changes.
  // Set before run().
  void set_fast_hellos_handler(std::function<void(bool any)> handler) {
    on_fast_hellos_ = std::move(handler);
  }

  // Starts the launcher and takes up the jobs found on disk. Before run().
  absl::Status start();
  // The loop, until stop(). Jobs go on afterwards.
  void run();
  void stop();

  // What the controller says.
  void observe(Job job);
  void disown(Key key, std::string why);
  void disown_all(JobId job, std::string why);
  void confirm(uint64_t seq);
  // After a join: the last report that the controller has applied, the revision it is at, and the
  // fault() that it was told. The jobs of this host must be observed anew after it.
  void joined(uint64_t applied, uint64_t revision, std::string fault);
  // After joined(): every job of this host has been observed or disowned.
  void reconciled();
  // Jobs with requeue may run until then (boot_ms(); shepherd/lease.h). To be called on this
  // connection's hellos after joined(): what was posted before it is of an earlier lease.
  // `confirmed_ms` is Lease::confirmed_ms, or 0 if this worker may be behind the cluster's state.
  void renew_lease(int64_t until_ms, int64_t confirmed_ms = 0);

  // Why this host can start no jobs now; "": it can. From any thread.
  std::string fault() const;

  // Attempts that have not ended, also of jobs that only have a part of this host.
  std::vector<Key> alive() const;
  // Where the newest attempt of a job writes, if the job is known here.
  std::optional<OutputFiles> output_files(JobId job) const;
  // What the job uses now (usage_line in shepherd/process_tree.h); "": it does not run here.
  std::string usage(JobId job) const;
  struct Use {
    JobId id = 0, job = 0;  // of a step: its own, and its job's
    uint64_t cpu_ms = 0, memory_kb = 0;
    std::vector<uint32_t> gpus = {};
  };
  // The same of all that runs here.
  std::vector<Use> uses() const;

 private:
  struct Track {  // what has been seen of an attempt's shepherd
    pid_t shepherd = 0;  // until it is watched, which a brief job is not worth
    int pidfd = -1;
    bool started = false, exited = false;
    size_t changes = 0;
  };
  struct DisownAll {
    JobId job;
    std::string why;
  };
  struct ConfirmUpTo {
    uint64_t seq;
  };
  struct JoinedAt {
    uint64_t applied, revision;
    std::string fault;
  };
  struct RenewLease {
    int64_t until_ms, confirmed_ms;
  };
  struct Reconciled {};
  struct News {};     // name services have answered, or a program of the site has ended
  struct Vanishing {  // a job whose shepherd is dead, with processes left
    std::string why;
    int64_t until_ms;  // then it is told of, whatever is left: it has got KILL
    std::vector<std::string> cgroups;
  };
  using Input = std::variant<Event, DisownAll, ConfirmUpTo, JoinedAt, RenewLease, Reconciled, News>;

  void post(Input input);
  void turn();
  void let_events_gather() const;
  void handle_inputs();
  void step(const Event& event);
  void act(const Action& action);
  void launch(const Launch& launch);
  void send_order(const Order& order);
  void confirm_now(uint64_t seq);
  void joined_now(const JoinedAt& joined);
  void renew_now(const RenewLease& renewal);
  bool can_confirm_leases() const;
  bool may_have_remains() const;
  void look_at_attempts();
  void put_off(const Launch& launch);
  JobStore::Held held_by(Key job) const;
  void bind(Key key, Key job, ShepherdSpec* spec);
  void release(Key key);
  void launch_put_off();
  bool end_put_off(Key key);
  void look_at_health();
  void host_failed(const std::string& why);
  void launch_failed(const Job& job);
  void exited(Key key, const StatusExit& exit, bool started);

  void adopt_jobs();
  void adopt_prologs(const std::vector<Site::Left>& left);
  void adopt(Key key, const std::map<Key, Outbox::LaunchState>& launches);
  void restart_launcher();
  void handle_answers();
  void handle_events_fifo();
  void watch(Key key, pid_t shepherd);
  void begin_watching(Key key);
  void unwatch(Track* track);
  void watched_ended(Key key);
  void look_at(Key key, bool dead);
  void look_at_all();
  void vanished(Key key, const Status& status);
  void adopt_private_tmp();
  std::vector<std::string> cgroups_of(Key key) const;
  void end_orphans();
  void end_vanishing();
  void kill_process(const MarkedProcess& process) const;
  void after_commit();

  const Options options_;
  Outbox* const outbox_;
  JobStore store_;
  LauncherClient launcher_;
  HostHealth health_;
  Site site_;
  PrivateTmp private_tmp_;
  std::function<void()> on_reports_, on_fault_;
  std::function<void(bool)> on_fast_hellos_;
  const std::string boot_id_;

  int epoll_fd_ = -1, wake_fd_ = -1, events_fd_ = -1;
  std::string event_lines_;
  std::map<Key, Track> tracks_;
  std::map<int, Key> by_pidfd_;
  std::map<Key, Vanishing> vanishing_;
  int64_t next_kill_ms_ = 0;    // of these
  std::vector<Key> to_ask_;     // prepared; to be asked for once committed
  std::vector<Key> to_remove_;  // directories of no more use
  std::vector<Order> unsent_;   // orders that no shepherd took yet
  // Cannot be made now: a fault of the host, no lease, nobody has told who the user is, or the
  // site's prolog has not ended.
  std::vector<Launch> put_off_;
  Lease lease_;             // as written
  std::string told_fault_;  // at the last join
  bool outbox_failing_ = false;
  bool reconciling_ = false;        // since a join: some jobs here may have been abandoned
  bool waits_for_remains_ = false;  // a launch was put off for that reason
  bool fast_hellos_ = false;
  uint64_t revision_ = 0;  // highest that a join has told
  int64_t next_look_ms_ = 0;

  mutable absl::Mutex mutex_;
  std::vector<Input> inputs_ ABSL_GUARDED_BY(mutex_);
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
  std::string fault_ ABSL_GUARDED_BY(mutex_);
  mutable absl::Mutex lifecycle_mutex_;
  Lifecycle lifecycle_ ABSL_GUARDED_BY(lifecycle_mutex_);
};

}  // namespace xce::worker

#endif  // XCE_WORKER_AGENT_SUPERVISOR_H_
