// The decisions of the worker's supervisor. It takes in what the controllers want (Input) and what
// the shepherds do (HostEvent), lets the lifecycle decide what follows for each attempt, and carries
// that out: launches, orders, reports and removals.
//
// It works in turns. A turn handles all that has come and then commits the journal once. Shepherds
// are requested, and reports become visible to the reporter, only after that commit.
//
// A launch that cannot be made now is deferred. The next join drops it, and the job is observed
// again if it still belongs to this host. So nothing starts that was given to another host meanwhile.
//
// PURE: clocks, disk and processes are behind interfaces. Not thread safe; see Daemon::exclusively().
#ifndef XCE_WORKER_LIFECYCLE_SUPERVISION_H_
#define XCE_WORKER_LIFECYCLE_SUPERVISION_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "absl/functional/function_ref.h"
#include "worker/lifecycle/clocks.h"
#include "worker/lifecycle/dropped_launches.h"
#include "worker/lifecycle/gpu_meter.h"
#include "worker/lifecycle/host_health.h"
#include "worker/lifecycle/job_host.h"
#include "worker/lifecycle/journal.h"
#include "worker/lifecycle/lease_keeper.h"
#include "worker/lifecycle/lifecycle.h"
#include "worker/lifecycle/remains.h"
#include "worker/lifecycle/site_jobs.h"
#include "worker/lifecycle/site_reports.h"

namespace xce::worker {

// ---- what the controllers say, besides the lifecycle's Observed and Disowned ----

struct JobDeleted {
  JobId job = 0;
  std::string why;
};
struct ReportsApplied {
  uint64_t seq = 0;  // up to this one
};
struct ClusterFound {
  uint64_t id = 0;
  uint64_t id_at_start = 0;  // of the cluster that the worker belonged to when it started; 0: none
};
struct JoinAnswered {  // the jobs of this host are observed again after it
  uint64_t applied = 0, revision = 0;
  std::string fault;  // as reported in the join
};
struct Reconciled {};  // since the join, every job of this host has been observed or disowned
// The worker has been silent, and has dropped the inputs that it had not handled. The controllers may
// have given up any attempt, so nothing starts until the next Reconciled.
struct ContactLost {};
using Input = std::variant<Observed, Disowned, JobDeleted, ReportsApplied, ClusterFound,
                           JoinAnswered, Reconciled, LeaseGranted, ContactLost, GpusSampled>;

class Supervision {
 public:
  enum class Severity : uint8_t { kDebug, kInfo, kWarning, kError };

  // The rest of the worker daemon.
  class Daemon {
   public:
    virtual ~Daemon() = default;
    // Runs `change` while no other thread calls lifecycle(), alive(), preview() or an is_ function.
    virtual void exclusively(absl::FunctionRef<void()> change) = 0;
    // Whether the next input is ContactLost.
    virtual bool has_lost_contact() const = 0;
    virtual void reports_committed() = 0;
    // Why this host can start no jobs now; "": it can.
    virtual void fault_changed(const std::string& fault) = 0;
    // See Lifecycle::needs_fast_hellos().
    virtual void fast_hellos_changed(bool fast) = 0;
    virtual void log(Severity severity, const std::string& text) = 0;
  };

  struct Settings {
    std::string host, data_dir, boot_id;
    HostHealth::Options health;
    int64_t look_ms = 1000;  // between two looks at every job
    int64_t cpus = 1;
    int64_t gpu_report_interval_ms = kDefaultGpuReportIntervalMs;
  };

  Supervision(Settings settings, JobHost* host, Journal* journal, const Clocks* clocks,
              Daemon* daemon);

  // Takes up what an earlier worker process left. Before the first turn.
  void recover();

  // How long to sleep before a turn, so that the events of many jobs share it.
  int64_t gather_ms() const;
  // How long to wait for events at most.
  int64_t timeout_ms() const;
  // How often GpusSampled is wanted; 0: not at all.
  int64_t gpu_sample_period_ms() const { return gpu_meter_.sample_period_ms(); }
  // A turn is any number of these two calls, and then finish_turn().
  void handle(const HostEvent& event);
  void handle(const Input& input);
  void finish_turn();

  // Does what must not wait for the input's turn: it extends the leases. It never blocks.
  void preview(const Input& input);
  const Lifecycle& lifecycle() const { return lifecycle_; }
  // Attempts that have not ended, also of jobs whose script runs on another host.
  std::vector<Key> alive() const;
  // Whether its launch waits, perhaps for a join or a lease. It has no shepherd yet.
  bool is_deferred(Key key) const { return deferred_keys_.count(key) != 0; }
  // Whether the attempt waits for the host's lease to be renewed.
  bool is_paused(const LocalJob& job) const { return job.leased && has_lease_expired(); }
  bool has_lease_expired() const { return clocks_->boot_ms() >= leases_.lease().until_ms; }

 private:
  struct Track {           // what has been seen of an attempt's shepherd
    int32_t shepherd = 0;  // until it is watched
    bool asked = true;     // false: certainly no shepherd has been requested
    bool started = false, exited = false;
    size_t changes = 0, stops = 0;
    uint32_t lease_paused_s = 0;
  };

  void on(const StatusWritten& event);
  void on(const WatchedEnded& event);
  void on(const LaunchAnswer& answer);
  void on(const LauncherExited& event);
  void on(const LaunchesUnblocked& event);
  void on(const Observed& input);
  void on(const Disowned& input);
  void on(const JobDeleted& input);
  void on(const ReportsApplied& input);
  void on(const ClusterFound& input);
  void on(const JoinAnswered& input);
  void on(const Reconciled& input);
  void on(const LeaseGranted& input);
  void on(const ContactLost& input);
  void on(const GpusSampled& input) { gpu_meter_.add(input); }

  void step(const Event& event);
  void act(const Launch& launch);
  void act(const Send& send);
  void act(const Order& order);
  void act(const Remove& remove);
  void act(const Release& release);
  void act(const Note& note);
  bool runs(Key key) const;
  bool is_launching(Key key) const;
  void commit();

  void launch(const Launch& launch);
  bool give_back_after_site_failure(const Launch& launch);
  void defer_or_give_back(const Launch& launch);
  void give_back(Key key, int64_t time_ms, const CodedText& fault);
  void launch_deferred();
  bool cancel_launch(Key key);
  void ask_for_shepherds();
  void publish_deferred_keys();
  Lease lease();
  bool may_have_remains() const { return reconciling_ || lifecycle_.has_remains(); }
  bool can_renew_leases() const;
  void note_restored_attempt();
  void look_at_health();
  void report_site_events();
  void host_failed(const CodedText& why);
  void launch_failed(const Job& job, const CodedText& error);

  void begin_watching(Key key);
  void watch(Key key, int32_t shepherd);
  void look_at(Key key, bool dead);
  void look_at_all();
  void exited(Key key, const StatusExit& exit, bool started);
  void vanished(Key key, const Status& status);
  void lost_in_reboot(Key key);

  void adopt_jobs();
  void adopt(Key key, const Journal::LaunchState* launch);

  const Settings settings_;
  JobHost* const host_;
  Journal* const journal_;
  const Clocks* const clocks_;
  Daemon* const daemon_;
  Lifecycle lifecycle_;
  LeaseKeeper leases_;  // only under Daemon::exclusively()
  HostHealth health_;
  Remains remains_;
  SiteJobs site_jobs_;
  SiteReports site_reports_;
  GpuMeter gpu_meter_;
  DroppedLaunches dropped_;

  std::map<Key, Track> tracks_;
  std::vector<Launch> deferred_;
  std::vector<Key> to_ask_;      // prepared; their shepherds are requested after the commit
  std::vector<Key> to_remove_;   // directories
  std::set<Key> deferred_keys_;  // for other threads; changed under Daemon::exclusively()
  std::vector<Order> unsent_;    // orders that no shepherd has taken yet
  std::string fault_;            // as passed to the daemon
  std::string joined_fault_;     // as the controllers know it
  bool journal_failing_ = false, lease_file_failing_ = false;
  bool out_of_contact_ = false;     // from ContactLost to Reconciled
  bool reconciling_ = false;        // since a join: some jobs here may have been abandoned
  bool waits_for_remains_ = false;  // a launch was deferred for that reason
  bool fast_hellos_ = false;
  bool cluster_changed_ = false;  // since the last join
  uint64_t revision_ = 0;         // of the last join
  int64_t next_look_ms_ = 0;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_LIFECYCLE_SUPERVISION_H_
