// Which waiting job may preempt which running job. PURE.
//
// A job may preempt the jobs of a preemptible queue of lower priority, those of a QOS that its own
// lists unless their queue has a higher priority, and, if it is entitled, those outside the
// account that entitles it. No job is preempted before its minimum run time, or while a guarantee protects it.
#ifndef XCE_SCHEDULER_POLICY_PREEMPT_RIGHTS_H_
#define XCE_SCHEDULER_POLICY_PREEMPT_RIGHTS_H_

#include <cstdint>
#include <optional>

#include "model/codes/code.h"
#include "scheduler/policy/claims/candidate.h"
#include "scheduler/policy/order/guarantees.h"

namespace xce::sched {

// From when on the running job may be preempted.
int64_t preemptible_ms(const View& view, const JobRecord& victim);

// How long it may then keep its hosts.
inline int64_t time_to_leave_ms(const SiteRules& rules, const ClassKey& victim) {
  return rules.notice_ms(victim) + int64_t{victim.grace_s} * 1000;
}

class PreemptionRights {
 public:
  enum Right : uint8_t { kNone, kQueue, kQos, kGuarantee };

  PreemptionRights(const View& view, const Guarantees& guarantees);

  // These two are cheap, and may wrongly say yes.
  bool any() const;
  bool can_preempt(const Candidate& job) const;
  // Ignores minimum run times and the protection of guarantees.
  Right right_of(const Candidate& job, const ClassKey& victim) const;
  // Whether the job would take a host with GPUs whole, by a claim on guaranteed CPUs.
  bool gains_gpus_by_guarantee(const Candidate& job, const HostSlot& host, int64_t time_ms) const;
  CodedText reason(const Candidate& job, Right right) const;

 private:
  const View& view_;
  const Guarantees& guarantees_;
  std::optional<int32_t> lowest_queue_;  // the lowest priority of a preemptible queue with jobs
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_PREEMPT_RIGHTS_H_
