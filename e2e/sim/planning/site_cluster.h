// A generated site with the real state machine and the real policy. Workers and the pool's provider
// are simulated.
#ifndef XCE_E2E_SIM_PLANNING_SITE_CLUSTER_H_
#define XCE_E2E_SIM_PLANNING_SITE_CLUSTER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "e2e/sim/planning/bills.h"
#include "e2e/sim/planning/places.h"
#include "e2e/sim/planning/situation.h"
#include "scheduler/pipeline/shared_view.h"
#include "scheduler/policy/explain/outlook.h"
#include "scheduler/policy/pass/pass.h"

namespace xce::planning {

class SiteCluster {
 public:
  // `trace`, unless null, receives a line for each event. All three must outlive it.
  SiteCluster(const Site* site, std::string* trace, Findings* findings);

  // Lets a tick pass: jobs end, hosts join, and jobs are submitted and released.
  void tick();
  void restart_scheduler(const ShareUsage& usage = {});
  // Whether jobs are still to be submitted, released or changed.
  bool has_arrivals() const;

  // One step of a pass, which has at most one decision. The view gets the events only when that pass
  // has ended.
  sched::Plan step();
  bool start(const Dispatch& dispatch);  // false: the state machine has refused it
  // Whether a budget has been charged for a host's boot since the round. The state machine then
  // refuses the round's further starts under it, and the scheduler decides again.
  bool is_round_outdated() const;
  // Takes back the starts from `first` on, and the preemptions.
  void withdraw(const sched::Plan& round, size_t first);
  void evict(const std::vector<Eviction>& evictions);
  bool end_due_jobs();  // true: some have ended
  void stop_pass();
  bool is_in_pass() const { return pass_ != nullptr; }
  // The preemptions on which the scheduler counts, but which it has not sent yet.
  std::vector<Eviction> held_evictions() const;
  // With conservative backfill, what was set aside for other jobs at the last start.
  const Places& places() const { return places_; }
  bool run_pool(Exemptions* exemptions = nullptr);  // true: it has changed something
  void publish_reasons();
  std::vector<LineEntry> line();  // with the charges for the starts of the present pass
  // Those charges do not take back the turns that other jobs have had, so these jobs come first.
  std::vector<LineEntry> in_order_of_turns(std::vector<LineEntry> line) const;
  std::map<JobId, int64_t> estimates();
  // The answer of `xce why` about a job's ID or a submission, without the ID.
  std::string why(const std::string& subject);
  Result modify_as_owner(const JobControl& control);
  // When a running job ends, unless it is stopped.
  int64_t end_ms_of(JobId id) const { return runs_.at(id).end_ms; }
  double fair_share_usage(const std::string& user) const;
  const state::State& state() const { return state_; }
  int64_t now_ms() const { return now_ms_; }

 private:
  struct Run {
    int64_t end_ms = 0;
    JobState outcome = JobState::kCompleted;
  };

  Result apply(Role role, const std::string& name, Op op, const JobSpec* owner = nullptr);
  void take_inbox();
  void take(const Event& event);
  void join(const HostAttrs& host, const std::string& instance_key);
  void report(NotifyKind kind, JobId id, JobState outcome);
  void answer_tracker();
  void obey_stops();
  void change_host(const HostChange& change);
  void submit(const SiteJob& job);
  void change_time_limits();
  sched::EstimateLimits estimate_limits() const;
  std::string dry_run(const JobSpec& spec);  // as why(), or "" after a refusal

  const Site& site_;
  std::string* const trace_;
  Findings& findings_;
  state::State state_;
  std::unique_ptr<sched::SharedView> shared_;
  sched::View* view_ = nullptr;  // in `shared_`
  sched::PassOptions limits_;
  std::unique_ptr<sched::Pass> pass_;
  std::vector<Event> inbox_;  // during that pass
  Index index_ = 0, round_index_ = 0;
  int64_t now_ms_ = kBeginningMs - kTickMs;
  std::vector<JobId> ids_;           // by place in Site::jobs; 0: it was refused
  std::map<JobId, int64_t> run_ms_;  // by the first ID of each submission
  std::map<JobId, Run> runs_;
  Places places_;
  std::map<std::string, int64_t> boots_ms_;
};

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_SITE_CLUSTER_H_
