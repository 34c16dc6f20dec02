// The waiting records, indexed by their place, and those that need a new reason. PURE.
#ifndef XCE_SCHEDULER_POLICY_VIEW_WAITING_JOBS_H_
#define XCE_SCHEDULER_POLICY_VIEW_WAITING_JOBS_H_

#include <cstdint>
#include <set>
#include <utility>

#include "absl/container/btree_set.h"
#include "scheduler/policy/view/job_index.h"
#include "scheduler/policy/view/job_record.h"

namespace xce::sched {

class WaitingJobs {
 public:
  // Whether jobs of different ages form different classes. Only while none is ready.
  void set_by_age(bool by_age) { by_age_ = by_age; }
  void erase_empty_classes() { ready_.erase_empty_classes(); }
  // The record has entered, or is about to leave, its place.
  void enter(const JobRecord& record);
  void leave(const JobRecord& record);
  void set_explained(JobId id) { unexplained_.erase(id); }
  void explain_again(const JobRecord& record);

  const JobIndex& ready() const { return ready_; }
  // Records that wait for a time, with that time.
  const std::set<std::pair<int64_t, JobId>>& parked() const { return parked_; }
  size_t blocked() const { return blocked_; }
  size_t size() const { return ready_.size() + not_ready_; }
  // Held and blocked jobs whose reason may have changed; the pass over them takes them out.
  absl::btree_set<JobId>& stale_reasons() { return stale_reasons_; }
  // Where the next pass over stale_reasons() begins, so that every job gets its turn.
  JobId& next_stale_reason() { return next_stale_reason_; }
  // Ready jobs for which no reason has ever been published.
  const absl::btree_set<JobId>& unexplained() const { return unexplained_; }

 private:
  template <typename Each>
  void each_class(const JobRecord& record, const Each& each) const;

  bool by_age_ = false;
  JobIndex ready_;
  std::set<std::pair<int64_t, JobId>> parked_;
  size_t not_ready_ = 0;
  size_t blocked_ = 0;  // of those
  absl::btree_set<JobId> stale_reasons_, unexplained_;
  JobId next_stale_reason_ = 0;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_VIEW_WAITING_JOBS_H_
