// What all parts of the state machine work on: the tables, and the context, which is the applying
// of one entry. Internal. PURE.
#ifndef XCE_CONTROLLER_STATE_TABLES_TABLES_H_
#define XCE_CONTROLLER_STATE_TABLES_TABLES_H_

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "controller/state/compat/meanings.h"
#include "controller/state/compat/release_0_1.h"
#include "controller/state/compat/rules.h"
#include "controller/state/ledger/books.h"
#include "controller/state/ledger/host_capacity.h"
#include "controller/state/ledger/host_history.h"
#include "controller/state/ledger/ledger.h"
#include "controller/state/tables/active_scheduler.h"
#include "controller/state/tables/bounds.h"
#include "controller/state/tables/certificate_table.h"
#include "controller/state/tables/choice_cache.h"
#include "controller/state/tables/cluster_time.h"
#include "controller/state/tables/host_table.h"
#include "controller/state/tables/identity.h"
#include "controller/state/tables/intern.h"
#include "controller/state/tables/job_facts.h"
#include "controller/state/tables/job_table.h"
#include "controller/state/tables/limit_table.h"
#include "controller/state/tables/lineage.h"
#include "controller/state/tables/policy_table.h"
#include "controller/state/tables/refusal.h"
#include "controller/state/tables/service_table.h"
#include "controller/state/tables/sessions.h"
#include "controller/state/tables/submit_keys.h"
#include "controller/state/tables/token_table.h"
#include "controller/state/tables/unfenced_index.h"
#include "controller/state/tables/work_budget.h"
#include "model/configuration/host_weights.h"
#include "model/fit/time_limit.h"

namespace xce::state {

struct Tables {
  std::map<std::string, Queue> queues;
  std::map<std::string, Reservation> reservations;
  PolicyTable policies;
  AccessPolicy access;
  uint64_t access_changes = 0;  // not replicated
  TokenTable tokens;
  CertificateTable certificates;
  ServiceTable services;
  Ledger ledger;
  Books books;
  HostHistory host_history;
  HostCapacity capacity;       // derived
  int64_t last_backup_ms = 0;  // see ClusterStatus
  JobTable jobs{&queues};
  HostTable hosts;
  HostWeights host_weights;
  // By host name: the instance of a worker that may have outlived the removal of its host.
  std::map<std::string, uint64_t> removed_workers;
  Sessions sessions;
  LimitTable limits;
  SubmitKeys keys;
  Interner interner;
  ActiveScheduler scheduler;
  Lineage lineage;
  UnfencedIndex unfenced;
  // Predecessors and the jobs that wait for them (holds.h). Derived; some may no longer wait.
  std::set<std::pair<JobId, JobId>> successors;
  // Ended jobs with unfinished steps. Derived; some may have been requeued or archived since.
  IdSet ended_with_steps;
  // The racks of the jobs that have exclusive_racks and hold hosts, with each job. Derived.
  std::set<std::pair<std::string, JobId>> rack_holders;
  IdSet requeue_wanted;   // jobs being killed that shall then wait again
  int64_t now_ms = 0;     // since the epoch; may go back, see tell_time()
  int64_t served_ms = 0;  // time that entries have let pass: what is kept for a while is kept by it
  Index applied = 0;
  ClusterVersion version = kFirstVersion;  // by whose rules entries are applied (rules.h)
  Meanings meanings;
  std::string slurm_release;  // that the Slurm commands imitate, such as "24.11"; may be empty
  std::string cluster_name;   // may be empty

  std::function<void()> on_progress;  // set only during State::apply(); may be empty
  mutable size_t progress = 0;
  mutable WorkBudget work;  // of the command that is being applied
  mutable ChoiceCache choices;

  // Call for the records or hosts of a long loop, so that the controller keeps sending heartbeats.
  void count_progress(size_t records = 1) const {
    if ((progress += records) < 256) return;
    progress = 0;
    if (on_progress) on_progress();
  }
  bool follows(const Rule& rule) const { return rule.holds_at(version); }
  // For the replay of old logs (compat/meanings.h): whether a job or a reservation has the meanings
  // of 0.4, and whether a job has those that 0.5 adopted from Slurm.
  template <typename Record>
  bool follows_04(const Record& record) const {
    if (follows(rule::kOneBehavior)) return false;
    const bool is_set = record.compatibility != Compatibility::kUnset;
    return (is_set ? record.compatibility : meanings.at(version).earlier) == Compatibility::k04;
  }
  bool follows_slurm(const Job& job) const { return !follows_04(job) || job.slurm_rules; }
  bool keeps(const Job& job, KeptMeaning meaning) const {
    const uint8_t kept = job.compatibility != Compatibility::kUnset
                             ? job.kept_meanings
                             : meanings_of_earlier_job(meanings.at(version).earlier_base);
    return (kept & mask_of(meaning)) != 0;
  }
  fit::DefaultTime default_time_of(const Job& job) const {
    const fit::DefaultTime when = fit::default_time_of(job);
    const bool stays_unlimited =
        when == fit::DefaultTime::kUnderMaximum && keeps(job, KeptMeaning::kUnlimitedTime);
    return stays_unlimited ? fit::DefaultTime::kNever : when;
  }
  // Whether new jobs and limits count footprints (model/accounting/footprint.h).
  bool counts_footprints() const {
    return follows(rule::kFootprints) && meanings.at(version).base == BaseRelease::k06;
  }
  // Makes the rules of release 0.1 apply (release_0_1.h), while the tables are still empty.
  void use_rules_of_0_1() {
    version = kVersion01;
    sessions.use_rules_of_0_1();
    keys.use_rules_of_0_1();
  }
};

// One entry being applied. Operations change the tables and touch what they changed; the events are
// made from the touched records at the end, so a record that changed twice has one event.
struct ApplyContext {
  Tables& tables;
  Index index;
  int64_t now_ms;

  std::set<JobId> jobs;                    // records, by their first ids
  std::map<JobId, uint32_t> jobs_removed;  // tasks, by their first ids
  std::set<JobId> followed;                // have ended, and asked for what after_end.h does
  std::set<JobId> unsettled;               // whose attempts may be over: see attempts.h
  std::set<JobId> awaited;                 // of which a part has stopped: see holds.h
  std::set<JobId> freed;                   // in which a step has ended: see steps.h
  std::set<JobId> fenced;                  // that have one unfenced run fewer: see unfenced.h
  std::set<std::string> hosts, hosts_removed, queues, queues_removed;
  std::set<std::string> reservations, reservations_removed;
  std::set<std::string> services;                  // whose replicas may have to change, by label
  std::set<std::string> policies;                  // by key_of
  std::map<std::string, Policy> policies_removed;  // kind and names
  std::map<std::string, uint64_t> outboxes;
  bool check_reboots = false;  // a waiting host may have its turn now: see reboots.h
  bool scheduler_changed = false, limits_changed = false;
  bool denied_a_job = false;  // the current command lacked a right for one of its jobs

  void count_progress() const { tables.count_progress(); }
  void touch(Job& job) {
    count_progress();
    job.modify_index = index;
    jobs.insert(jobs.end(), job.id);  // mostly the highest
  }
  void touch(Host& host) {
    count_progress();
    host.modify_index = index;
    hosts.insert(host.attrs.name);
  }
  void touch(Queue& queue) {
    queue.modify_index = index;
    queues.insert(queue.name);
  }
  void touch(Policy& policy) {
    count_progress();
    policy.modify_index = index;
    policies.insert(key_of(policy));
  }
  void touch(Reservation& reservation) {
    reservation.modify_index = index;
    reservations.insert(reservation.name);
  }
};

// How holds were stored before 0.5 (holds.h). A running job is held when it waits again.
constexpr bool is_hold(Why why) {
  return why == Why::kHeld || why == Why::kHeldByAdmin || why == Why::kRequeuedHeld;
}

// As JobTable::take_out. If this entry has changed the record, every part gets an event.
Job& take_out(ApplyContext& context, JobId first, uint32_t count);

// Takes over the time of an entry, as State::now_ms() says.
void tell_time(Tables& tables, int64_t time_ms);

// Whether the host exists and is neither unreachable nor gone.
bool is_reachable(const Tables& tables, const std::string& host);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TABLES_TABLES_H_
