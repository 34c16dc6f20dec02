// Limits as resources over time. PURE.
//
// A holder's use at some time is that of its jobs that still run then, and of the claims that have
// begun. A job must be within its limits when it starts, and whenever a claim begins while it runs.
#ifndef XCE_SCHEDULER_POLICY_CLAIMS_LIMIT_USE_H_
#define XCE_SCHEDULER_POLICY_CLAIMS_LIMIT_USE_H_

#include <cstdint>
#include <map>
#include <vector>

#include "scheduler/policy/claims/claim_table.h"

namespace xce::sched {

// The holders that have limits on the job.
std::vector<Holder> limited_holders(const View& view, const ClassKey& key);

// In all methods, an `ends_ms` of 0 means that the end is not known.
class LimitUse {
 public:
  // All must outlive it. It adds its work units to `work`.
  LimitUse(const View& view, const ClaimTable& claims, size_t* work)
      : view_(view), claims_(claims), work_(*work) {}

  // The running jobs, and the claims that bind this job at that time. It must outlive the result.
  UseOfHolder beside(const Candidate& job, int64_t time_ms);
  // Whether the job would take what a claim needs. Without hosts, the least that it gets counts.
  Refusal refusal_of(const Candidate& job, const std::vector<Share>& hosts, int64_t from_ms,
                     int64_t ends_ms);

  // Call it before the view knows.
  void note_start(const ClassKey& key, const std::vector<Share>& hosts, int64_t ends_ms);
  // Running jobs have got other ends, or no longer count.
  void note_new_ends() { ends_.clear(); }

 private:
  // The running jobs of one holder.
  struct Ends {
    std::multimap<int64_t, JobUse> jobs;  // by their ends, which may be kNever
    std::map<int64_t, Use> staying;       // the sums of those that end after each time
  };

  const Use& staying(const Holder& holder, int64_t time_ms);
  const Use& with_claims(const Use& running, const Holder& holder, const Candidate& job,
                         int64_t from_ms, int64_t until_ms, Use* sum);

  const View& view_;
  const ClaimTable& claims_;
  size_t& work_;
  std::map<Holder, Ends> ends_;  // only of holders that are near a limit
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_CLAIMS_LIMIT_USE_H_
