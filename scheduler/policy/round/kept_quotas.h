// The parts of limits that are kept in one round: for jobs that are about to get room, and for
// overdue jobs. PURE.
//
// Without the latter, the small jobs of an account could keep it too close to its limit, for ever,
// for a large job to start.
#ifndef XCE_SCHEDULER_POLICY_ROUND_KEPT_QUOTAS_H_
#define XCE_SCHEDULER_POLICY_ROUND_KEPT_QUOTAS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "scheduler/policy/round/candidate.h"
#include "scheduler/policy/round/sweep_part.h"

namespace xce::sched {

class KeptQuotas {
 public:
  // All must outlive it. It adds its work to `looks`.
  KeptQuotas(const View& view, int64_t now_ms, SweepPart* sweep, size_t* looks)
      : view_(view), now_ms_(now_ms), sweep_(*sweep), looks_(*looks) {}

  // The job does not start, because of `limit` or for lack of room. Call it in the order of the jobs.
  // Before its turn, it keeps its part only from the jobs that pass it by `passing_account`'s claim.
  void add(const Candidate& job, const Limit& limit, NameId passing_account = 0);
  // Takes back what add() has kept from the jobs of that account, because their order has changed.
  void release(NameId passing_account);
  // False: add() would keep nothing for a job of this class that has been eligible since then.
  bool may_add(const ClassKey& key, int64_t eligible_ms) const {
    return !free_holders(key, eligible_ms, 0).empty();
  }
  // The job is about to start with this use.
  void book(const Candidate& job, JobUse use);
  // Whether this job would use a part that is kept for an earlier one. Judges by what it would get on
  // these hosts, or without hosts by the least that it gets.
  Refusal refusal_of(const Candidate& job, const std::vector<Share>& hosts = {}) const;
  // The running jobs, and the parts that are kept from this one. The job must outlive the result.
  UseOfHolder use_beside(const Candidate& job) const;
  // Whether the job has kept a part since one of its turns.
  bool has(JobId id) const { return keepers_.count(id) != 0; }
  // The jobs that have kept a part from jobs that passed them.
  const std::set<JobId>& passed_keepers() const { return passed_keepers_; }
  // Whether an earlier, overdue job keeps a part of one of its limits.
  bool is_behind_overdue_job(const Candidate& job) const;

 private:
  struct Kept {
    JobId job;
    Turn turn;
    std::shared_ptr<const JobUse> use;
    bool is_overdue;
    NameId passing_account = 0;
    NameId claimed_account = 0;  // whose guarantee covers the job
  };
  bool binds(const Kept& kept, const Candidate& job) const;
  bool has_overdue_job(const Holder& holder, NameId passing_account) const;
  std::vector<Holder> free_holders(const ClassKey& key, int64_t eligible_ms,
                                   NameId passing_account) const;
  std::shared_ptr<const JobUse> part_for(const Candidate& job, bool is_passed);

  const View& view_;
  const int64_t now_ms_;
  SweepPart& sweep_;
  size_t& looks_;
  std::map<Holder, std::vector<Kept>> kept_;
  std::set<JobId> keepers_, passed_keepers_;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ROUND_KEPT_QUOTAS_H_
