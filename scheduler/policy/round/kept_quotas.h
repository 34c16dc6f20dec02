// The parts of limits that are kept for overdue jobs in one round. PURE.
//
// Without this, the small jobs of an account could keep it too close to its limit, for ever, for a
// large job to start.
#ifndef XCE_SCHEDULER_POLICY_ROUND_KEPT_QUOTAS_H_
#define XCE_SCHEDULER_POLICY_ROUND_KEPT_QUOTAS_H_

#include <cstdint>
#include <map>
#include <vector>

#include "scheduler/policy/round/quotas.h"

namespace xce::sched {

class KeptQuotas {
 public:
  // Stops keeping once that has cost max_looks looks at hosts.
  KeptQuotas(const View& view, int64_t now_ms, size_t max_looks)
      : view_(view), now_ms_(now_ms), looks_left_(max_looks) {}

  // The job does not start, because of `limit` or for lack of room. Call it in the order of the jobs.
  void add(JobId id, const ClassKey& key, const Limit& limit);
  // The job is considered again after later jobs. What is kept for those does not block it.
  void defer(JobId id) { kept_before_.emplace(id, kept_.size()); }
  // The job whose part of a limit this later job would use, or 0. Judges by what it would get on
  // these hosts, or without hosts by the least that it gets.
  JobId blocker_of(JobId id, const ClassKey& key, const std::vector<Share>& hosts = {}) const;

 private:
  struct Kept {
    JobId job;
    Resources resources;
    size_t number;  // in the order of add()
  };

  const View& view_;
  const int64_t now_ms_;
  size_t looks_left_;
  std::map<Holder, Kept> kept_;          // for the first overdue job of each
  std::map<JobId, size_t> kept_before_;  // the size of kept_ when each job was deferred
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ROUND_KEPT_QUOTAS_H_
