// The places of the first jobs with conservative backfill (placement/plan.h), and which job is in
// the way of a later one. PURE. Built for each round.
#ifndef XCE_SCHEDULER_POLICY_ROUND_CONSERVATIVE_H_
#define XCE_SCHEDULER_POLICY_ROUND_CONSERVATIVE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "scheduler/policy/placement/plan.h"
#include "scheduler/policy/round/candidate.h"
#include "scheduler/policy/round/promised_limits.h"

namespace xce::sched {

class ConservativePlan {
 public:
  ConservativePlan(const View& view, int64_t now_ms, PromisedLimits* limits)
      : view_(view), now_ms_(now_ms), limits_(*limits) {}

  // Gives the waiting job its place, and adds the work to `looks`. False: its time is not known.
  bool add(const Candidate& job, const Where& where, size_t* looks);
  size_t size() const { return size_; }

  // The planned job that a start now would delay, or 0.
  JobId blocker_on(const HostSlot& host, const Need& need, int64_t duration_ms) const;
  // The same for a job that gets its room from running jobs, and ends at ends_ms (0: unknown).
  JobId blocker_before(const HostSlot& host, int64_t ends_ms) const;
  JobId blocker_of_licenses(const Candidate& asking, int64_t duration_ms) const;
  // The permitted job does start.
  void use(const ClassKey& key, const Selection& hosts, int64_t duration_ms);

 private:
  void note(JobId id, const Plan::Slot& slot);

  const View& view_;
  const int64_t now_ms_;
  PromisedLimits& limits_;
  std::optional<Plan> plan_;  // once a job waits
  size_t size_ = 0;
  std::map<uint32_t, std::pair<int64_t, JobId>> first_on_;  // with its start, by HostSlot::number
  std::vector<Candidate> with_licenses_;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ROUND_CONSERVATIVE_H_
