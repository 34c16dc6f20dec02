// The records of all jobs that are alive. Each record is in one place: it holds hosts, or it is
// among the waiting jobs. PURE.
//
// A record of jobs replaces what was known of the IDs that it represents, unless that has a higher
// modify_index; the rest of older records stays. So pages of a join and events may come in any
// order. A start that was decided here holds its hosts at once. It gives way when the controller's
// record has that attempt, or when the controller refuses it.
#ifndef XCE_SCHEDULER_POLICY_VIEW_JOB_TABLE_H_
#define XCE_SCHEDULER_POLICY_VIEW_JOB_TABLE_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "scheduler/policy/hosts/host_pool.h"
#include "scheduler/policy/view/dependency_tracker.h"
#include "scheduler/policy/view/job_reader.h"
#include "scheduler/policy/view/singletons.h"
#include "scheduler/policy/view/site_rules.h"
#include "scheduler/policy/view/usage.h"
#include "scheduler/policy/view/waiting_jobs.h"

namespace xce::sched {

class JobTable : private DependencyTracker::Listener {
 public:
  // All four must outlive it.
  JobTable(Names* names, const SiteRules* rules, HostPool* hosts, Usage* usage)
      : names_(*names),
        rules_(*rules),
        hosts_(*hosts),
        usage_(*usage),
        reader_(names),
        tracker_(&jobs_, this) {}

  // View documents these.
  void put_job(const Job& job);
  void remove_jobs(JobId first, uint32_t tasks, Index revision);
  void set_unknown(JobId id);
  void begin_retake();
  void end_retake();
  uint32_t start_locally(JobId id, std::vector<Alloc> allocs, int64_t now_ms, NameId queue,
                         uint32_t time_limit_s);
  void roll_back(JobId id, uint32_t attempt, int64_t retry_ms);
  void set_trial(bool on) { in_trial_ = on; }
  void undo_trial_start();
  void evict_locally(JobId id, int64_t ends_ms);
  void undo_eviction(JobId id, uint32_t attempt);
  void set_now(int64_t now_ms);
  void release_parked(int64_t now_ms);
  void set_reason(JobId id, Why why, uint64_t hash, int64_t now_ms);
  void forget_reason(JobId id);

  // For a copy of the view, which gets no events. adopt() takes the records of another table, after
  // their history.
  void adopt(std::deque<JobRecord> records, std::map<JobId, Expedited> expedited, JobId last_id);
  // Makes the job a record of its own, and changes that.
  void rewrite(JobId id, const std::function<void(JobRecord*)>& edit);
  void hold_back(JobId id);  // all tasks of a waiting record
  void end(JobId id, JobState state);
  // Counts the running jobs again whose footprints may have changed with the hosts.
  void follow_hosts();
  // Whether a running job counts against limits and holds its licenses (claims/absence.h).
  void set_counted(const JobRecord& record, bool is_counted);
  void count_again() { usage_.count_again(&jobs_); }

  int64_t now_ms() const { return now_ms_; }
  JobId last_id() const { return last_id_; }
  size_t leaving() const { return leaving_; }  // running jobs that are about to release their hosts
  // When a running job releases its hosts at the latest; 0: unknown.
  int64_t latest_end_ms(const JobRecord& record) const;
  // The record that represents this job, or null.
  const JobRecord* find(JobId id) const;
  const JobRecords& records() const { return jobs_; }
  const std::map<JobId, Expedited>& expedited() const { return expedited_; }
  DependencyVerdict dependencies(const JobRecord& job, Dependency* which, JobFate* fate) const;
  // The longest time limit of the running and ready jobs. UINT32_MAX: one of them has none.
  uint32_t longest_limit_s() const { return limits_s_.empty() ? 0 : limits_s_.rbegin()->first; }
  // How often a record was put in its place or a dependency was judged. Tests bound it.
  uint64_t steps() const { return steps_ + tracker_.steps(); }

  JobReader& reader() { return reader_; }
  WaitingJobs& waiting() { return waiting_; }
  const WaitingJobs& waiting() const { return waiting_; }
  DependencyTracker& tracker() { return tracker_; }
  const DependencyTracker& tracker() const { return tracker_; }

 private:
  void each_older(JobId first, JobId end, const std::function<bool(JobRecord*)>& newer_record,
                  const std::function<bool(const EndedJobs::Entry&)>& newer_end,
                  const std::function<void(JobId, JobId)>& replace);
  void put_alive(const Job& job, JobId first, JobId end);
  void put_ended(JobId first, JobId end, const JobFate& fate, Index modify_index);
  JobRecords::iterator forget(JobRecords::iterator it);
  void split_at(JobId id) override;
  void reconsider(JobRecord* record) override;
  void reconsider_singletons(uint64_t name_key);
  void place(JobRecord* record);
  void unplace(JobRecord* record);
  void hold(const JobRecord& record);
  void hold_licenses(const JobRecord& record);
  void count_limit(JobRecord* record);
  void expire_evictions(int64_t now_ms);

  const Names& names_;
  const SiteRules& rules_;
  HostPool& hosts_;
  Usage& usage_;
  JobRecords jobs_;
  JobReader reader_;
  DependencyTracker tracker_;
  Singletons singletons_;
  WaitingJobs waiting_;
  std::map<JobId, Expedited> expedited_;
  std::set<std::pair<int64_t, JobId>> evictions_;  // with the time by which each must be confirmed
  std::map<uint32_t, size_t> limits_s_;            // with the number of records that have each
  std::vector<JobRecord> before_trial_starts_;
  bool in_trial_ = false;
  std::set<JobId> host_dependent_;  // running jobs for follow_hosts()
  uint64_t followed_changes_ = 0;   // HostPool::changes()
  JobId last_id_ = 0;
  size_t leaving_ = 0;
  int64_t now_ms_ = 0;
  uint64_t steps_ = 0;
  uint32_t seen_ = 1;  // the number of the retake
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_VIEW_JOB_TABLE_H_
