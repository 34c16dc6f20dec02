// The scheduler's view of the cluster: jobs, hosts and queues as last received, plus what this
// scheduler has decided and the controller has not confirmed yet. PURE: events in, no clock, no I/O.
// Not thread safe; one thread of pipeline/ owns it.
//
// The view only routes. Its parts own the state: Names, HostPool, PoolHosts, SiteRules, Usage and
// JobTable.
#ifndef XCE_SCHEDULER_POLICY_VIEW_VIEW_H_
#define XCE_SCHEDULER_POLICY_VIEW_VIEW_H_

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "model/types/command.h"
#include "model/types/host.h"
#include "model/types/job.h"
#include "scheduler/policy/claims/claim.h"
#include "scheduler/policy/hosts/host_pool.h"
#include "scheduler/policy/hosts/host_profile.h"
#include "scheduler/policy/shares/fair_tree.h"
#include "scheduler/policy/view/job_table.h"
#include "scheduler/policy/view/names.h"
#include "scheduler/policy/view/order_settings.h"
#include "scheduler/policy/view/pool_hosts.h"
#include "scheduler/policy/view/site_rules.h"
#include "scheduler/policy/view/usage.h"

namespace xce::sched {

class View {
 public:
  View() = default;
  View(const View&) = delete;  // the parts refer to each other
  View& operator=(const View&) = delete;

  // Turns fair share on, with this half-life of usage. Call it before the first event.
  void set_fair_share(int64_t half_life_ms);
  void set_order(const OrderSettings& order);
  const OrderSettings& order() const { return order_; }

  // ---- Events. Each is ignored if it is older than what is known.
  void put_job(const Job& job) { jobs_.put_job(job); }
  void remove_jobs(JobId first, uint32_t tasks, Index revision) {
    jobs_.remove_jobs(first, tasks, revision);
  }
  void put_host(const Host& host);
  void remove_host(const std::string& name, Index revision = 0) {
    pool_hosts_.remove(name, revision);
    hosts_.remove(name);
  }
  // The scheduler has joined a primary; see Joined::term.
  void set_primary_term(uint64_t term) { primary_term_ = term; }
  void put_queue(const Queue& queue) { rules_.put_queue(queue); }
  void remove_queue(const std::string& name) { rules_.remove_queue(name); }
  void put_reservation(const Reservation& reservation) { rules_.put_reservation(reservation); }
  void remove_reservation(const std::string& name, Index revision) {
    rules_.remove_reservation(name, revision);
  }
  void put_policy(const Policy& policy) { rules_.put_policy(policy); }
  void remove_policy(const Policy& policy, Index revision) {
    rules_.remove_policy(policy, revision);
  }
  // The whole state is about to come in pages, with events between them. What has not come by the
  // end is gone.
  void begin_retake();
  void end_retake();
  // A job that ended before the first event counts for fair share and run times, unless it is known.
  void put_past(const Job& job);
  // The controllers know no such job (DependencyTracker::take_unasked()).
  void set_unknown(JobId id) { jobs_.set_unknown(id); }

  // ---- Decisions of this scheduler
  // The first task of the record holds these hosts from now on. Returns the attempt to dispatch.
  // `queue` is one of the job's queues, or 0 for its own. See Dispatch::time_limit_s.
  uint32_t start_locally(JobId id, std::vector<Alloc> allocs, int64_t now_ms, NameId queue = 0,
                         uint32_t time_limit_s = 0) {
    return jobs_.start_locally(id, std::move(allocs), now_ms, queue, time_limit_s);
  }
  // The attempt was refused. The job waits again, and is not tried before retry_ms (0: at once)
  // unless its record changes.
  void roll_back(JobId id, uint32_t attempt, int64_t retry_ms) {
    jobs_.roll_back(id, attempt, retry_ms);
  }
  // The running job is to be stopped for others. That is given up unless the controllers have
  // confirmed it by ends_ms.
  void evict_locally(JobId id, int64_t ends_ms) { jobs_.evict_locally(id, ends_ms); }
  // The eviction was refused.
  void undo_eviction(JobId id, uint32_t attempt) { jobs_.undo_eviction(id, attempt); }
  // What outlasts a pass: the room that victims are leaving, and the times of promises. A new
  // scheduler has none, and gives that room to the jobs in their order.
  LastingClaims& claims() { return claims_; }
  const LastingClaims& claims() const { return claims_; }

  // The time of the rounds. An end whose time is not known is taken to be then.
  void set_now(int64_t now_ms);
  // Jobs whose retry time has come are ready again, and unconfirmed evictions are given up.
  void release_parked(int64_t now_ms) { jobs_.release_parked(now_ms); }
  // A reason with this hash was sent for the job.
  void set_reason(JobId id, Why why, uint64_t hash, int64_t now_ms) {
    jobs_.set_reason(id, why, hash, now_ms);
  }
  // The reason did not reach the controllers, and is to be published again.
  void forget_reason(JobId id) { jobs_.forget_reason(id); }

  // ---- Trials (pass/trial.h). No event may arrive during one.
  // While it is on, undo_trial_start() takes back the latest start_locally() exactly.
  void set_trial(bool on) { jobs_.set_trial(on); }
  void undo_trial_start() { jobs_.undo_trial_start(); }
  // Treats a host that has not joined as up, until it is forgotten again.
  void imagine_host(Host host);
  void forget_imagined_host(const std::string& name);
  void set_price_rank(const std::string& name, uint32_t rank) { hosts_.set_price_rank(name, rank); }
  // By record: how many hosts are starting for it.
  void set_starting_hosts(std::map<JobId, uint32_t> counts) { starting_hosts_ = std::move(counts); }
  uint32_t starting_hosts(JobId id) const;

  // ---- The parts
  const PoolHosts& pool_hosts() const { return pool_hosts_; }
  const HostPool& hosts() const { return hosts_; }
  const SiteRules& rules() const { return rules_; }
  const JobTable& jobs() const { return jobs_; }
  JobTable& jobs() { return jobs_; }
  const Usage& usage() const { return usage_; }
  Usage& usage() { return usage_; }
  DependencyTracker& tracker() { return jobs_.tracker(); }

  // ---- Questions that involve several parts
  // The hosts on which jobs of this class may run. Adds the cost of computing them to `looks`.
  Where where(const ClassKey& key, size_t* looks = nullptr) const;
  // Whether a job may start on the host now. One whose worker has yet to find a new primary still
  // counts in all plans, so that a failover changes no job's place.
  bool has_joined_primary(const HostSlot& host) const {
    return primary_term_ == 0 || host.joined_term == primary_term_;
  }
  // The first of these hosts that has not, or null.
  const HostSlot* awaited_host(const std::vector<Share>& shares) const;
  FairTree fair_tree(int64_t now_ms) const {
    return {usage_.fair_share(), rules_.accounts(), now_ms};
  }
  // Decayed usage of a user for fair share.
  double usage_of(const std::string& user, int64_t now_ms) const;
  // Whether the job has waited as long as the longest time limit of any running or ready job, which
  // is what a single job before it could cost it, or for OrderSettings::overdue_after_s.
  bool is_overdue(JobId id, int64_t now_ms) const;
  int64_t overdue_after_ms() const;
  // When a job of this class that starts at that time ends at the latest; 0: unknown.
  int64_t latest_end_ms(const ClassKey& key, int64_t start_ms) const;

  // ---- Shorthands for frequent questions to one part, which documents them
  int64_t now_ms() const { return jobs_.now_ms(); }
  const std::string& name(NameId id) const { return names_.name(id); }
  const JobRecord* find(JobId id) const { return jobs_.find(id); }
  const JobIndex& ready() const { return jobs_.waiting().ready(); }
  const std::map<JobId, Expedited>& expedited() const { return jobs_.expedited(); }
  const Running& running() const { return usage_.running(); }
  const Queue* queue(NameId id) const { return rules_.queue(id); }
  const HostReservation* reservation(const ClassKey& key) const { return rules_.reservation(key); }
  int64_t duration_ms(const ClassKey& key) const { return rules_.duration_ms(key); }
  ClassKey class_of(const JobSpec& spec, bool heard) { return jobs_.reader().class_of(spec, heard); }
  size_t records() const { return jobs_.records().size(); }
  size_t waiting() const { return jobs_.waiting().size(); }
  uint32_t time_limit_s(const ClassKey& key) const { return rules_.time_limit_s(key); }
  Precedence precedence(NameId queue, NameId qos) const { return rules_.precedence(queue, qos); }
  template <typename Each>
  void each_holder(const ClassKey& key, Each each) const {
    rules_.each_holder(key, each);
  }
  const std::map<NameId, QueueRecord>& queues() const { return rules_.queues(); }
  SiteRules::Budgets budgets(const Holder& holder) const { return rules_.budgets(holder); }
  int64_t usual_run_ms(NameId user) const { return usage_.run_times().usual_ms(user); }
  bool has_blocked() const { return jobs_.waiting().blocked() > 0; }
  size_t parked() const { return jobs_.waiting().parked().size(); }
  DependencyVerdict dependencies(const JobRecord& job, Dependency* which, JobFate* fate) const {
    return jobs_.dependencies(job, which, fate);
  }
  absl::btree_set<JobId>& stale_reasons() { return jobs_.waiting().stale_reasons(); }
  JobId& next_stale_reason() { return jobs_.waiting().next_stale_reason(); }
  const absl::btree_set<JobId>& unexplained() const { return jobs_.waiting().unexplained(); }
  // The place in line at which the next pass over the reasons begins to word them.
  size_t& next_worded() { return next_worded_; }

 private:
  friend class Snapshot;

  OrderSettings order_;
  Names names_;
  HostPool hosts_;
  PoolHosts pool_hosts_;
  SiteRules rules_{&names_, &hosts_};
  Usage usage_{&names_, &rules_, &hosts_};
  JobTable jobs_{&names_, &rules_, &hosts_, &usage_};
  std::map<JobId, uint32_t> starting_hosts_;
  LastingClaims claims_;
  size_t next_worded_ = 0;
  uint32_t seen_ = 1;        // the number of the retake
  uint64_t primary_term_ = 0;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_VIEW_VIEW_H_
