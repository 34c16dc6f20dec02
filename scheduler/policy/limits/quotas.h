// Whether the quotas and budgets of queues, accounts, users and QOS let a job start. PURE.
//
// A job may start under a budget only if the budget covers what has been used, the full time limits
// of the running jobs, and the job's own time limit. No job is ever stopped for its budget.
#ifndef XCE_SCHEDULER_POLICY_LIMITS_QUOTAS_H_
#define XCE_SCHEDULER_POLICY_LIMITS_QUOTAS_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "model/accounting/budget.h"
#include "scheduler/policy/view/view.h"

namespace xce::sched {

// What keeps a class from starting whatever hosts are free.
struct Limit {
  Why why = Why::kNone;  // none: nothing
  enum Of : uint8_t {
    kOther,  // `why` says it all
    kJobs,
    kCpus,
    kGpus,
    kHosts,  // per job
    kTime,
    kRunningHosts,
    kMemory,
    kGres,
    kJobSize,
    kBudget,
    kJobBudget,
    kAccess,  // the queue in `holder` no longer admits the job
  } of = kOther;
  uint64_t most = 0;                         // of a budget: minutes
  Holder holder;                             // whose limit it is
  std::string resource = {};                 // as in Resources::kNames, or "gres/" and a name
  uint64_t requested_ppm = 0, used_ppm = 0;  // of `resource`, by this job and the running ones
  uint64_t used_s = 0, reserved_s = 0, needed_s = 0;  // of a budget; needed 0: no time limit

  explicit operator bool() const { return why != Why::kNone; }
  // Whether the end of running jobs lifts it.
  bool passes_with_time() const {
    return of != kOther && of != kHosts && of != kTime && of != kJobSize && of != kBudget &&
           of != kJobBudget && of != kAccess;
  }
};

// What checking a job's limits costs, in work units.
inline constexpr size_t kWorkOfLimits = 16;

// Returns what a holder uses. It may fill `scratch`, and return that.
using UseOfHolder = std::function<const Use&(const Holder& holder, Use* scratch)>;

// The first limit on amounts that the job would exceed. Without `used`, the running jobs count.
Limit limit_for(const View& view, const ClassKey& key, const JobUse& job,
                const UseOfHolder& used = {});
// The sum of the fractions that the job takes of what is left of each of those limits.
double load_on_limits(const View& view, const ClassKey& key, const JobUse& job,
                      const UseOfHolder& used);
// Hosts of one kind count the same against the job's limits if this is the same, too.
uint32_t limited_place_of(const View& view, const ClassKey& key, const HostSlot& host);
// Judges by the least that a job of this class gets.
Limit limit_of(const View& view, const ClassKey& key);
// Why the queue no longer admits such jobs, or nothing.
CodedText access_refusal(const View& view, const ClassKey& key, const Queue& queue);
// As limit_of(), but it returns every limit.
std::vector<Limit> limits_of(const View& view, const ClassKey& key);
// Whether is(holder, quota) is true for a holder of the job.
template <typename Is>
bool any_holder(const View& view, const ClassKey& key, const Is& is) {
  bool found = false;
  view.each_holder(
      key, [&](const Holder& holder, const Quota& quota) { found = found || is(holder, quota); });
  return found;
}
// Whether the job's limits can depend on the types of its GPUs.
bool has_limits_by_type(const View& view, const ClassKey& key);
bool is_limited(const View& view, const Holder& holder, const Quota& quota);
// The same for any holder of the job.
bool is_under_limits(const View& view, const ClassKey& key);
// Whether the holder's limits on sums of resources have room for `more`.
bool has_room_in_totals(const View& view, const Holder& holder, const Quota& quota, const Use& use,
                        const JobUse& more);

// What the job would count on these hosts, which can be more than it asks for.
JobUse use_on(const View& view, const ClassKey& key, const std::vector<Share>& hosts);

// Judges by that. If the job accepts fewer hosts, first drops those that the limits do not cover.
Limit limit_on(const View& view, const ClassKey& key, std::vector<Share>* hosts);

// Keeps a job that spreads its tasks to as many hosts as its limits cover. It judges by an idle
// cluster, so limit_on() must still check the hosts that the job gets.
Where with_covered_spread(const View& view, const ClassKey& key, const Where& where, size_t* work);
// The free hosts can be smaller than those of an idle cluster. If such a job can start now, but not
// with `where`, returns what to use instead. Promises must not use it, as they include busy hosts.
std::optional<Where> spread_on_free_hosts(const View& view, const ClassKey& key, const Where& where,
                                          size_t* work);
// Leaves out the hosts on which one share of the job alone would exceed a limit, and lets the
// selector know the limits for the others. Its cost is added to `work`, which may be null. The key
// and `work` must outlive the result.
Where under_limits(const View& view, const ClassKey& key, const Where& where, size_t* work,
                   const UseOfHolder& used = {});
// The same for the hosts that the job's terms and its queue allow.
Where allowed_hosts(const View& view, const ClassKey& key, size_t* work);
// Whether a job that is within its limits by limit_of() may exceed them on some hosts.
bool may_exceed_limits_on_hosts(const View& view, const ClassKey& key);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_LIMITS_QUOTAS_H_
