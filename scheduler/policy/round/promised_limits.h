// The parts of limits that are kept for jobs with a promise. PURE.
//
// They are kept also from jobs that would end before the promised time. Otherwise the next round
// would find the promised job over its limit, and give it no promise.
#ifndef XCE_SCHEDULER_POLICY_ROUND_PROMISED_LIMITS_H_
#define XCE_SCHEDULER_POLICY_ROUND_PROMISED_LIMITS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "scheduler/policy/placement/selector.h"
#include "scheduler/policy/round/candidate.h"

namespace xce::sched {

class PromisedLimits {
 public:
  // The view must outlive it.
  PromisedLimits(const View& view, int64_t now_ms) : view_(view), now_ms_(now_ms) {}

  // Only the first such job of each limit counts, and none that waits for a reservation to end.
  void add(const Candidate& job, const Where& where, const Selection& hosts);
  // Whether a job that gets these hosts would leave too little of a limit to an earlier one.
  Refusal refusal_of(const Candidate& job, const std::vector<Share>& hosts) const;

 private:
  struct Promised {
    Candidate job;
    JobUse use;
  };

  std::vector<Share> fewest_of(const ClassKey& key, const Where& where,
                               const std::vector<Share>& hosts) const;

  const View& view_;
  const int64_t now_ms_;
  std::map<Holder, std::shared_ptr<const Promised>> first_of_;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ROUND_PROMISED_LIMITS_H_
