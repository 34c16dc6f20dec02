// Plans a multi-host job with the hosts that are available later: those that are booting, and those
// that pools could start. PURE.
//
// The job claims the existing hosts of that plan. Otherwise later jobs would keep refilling them.
// A host may join at any moment, so the plan takes it to be free at once.
#ifndef XCE_SCHEDULER_POLICY_CLAIMS_LATER_HOSTS_H_
#define XCE_SCHEDULER_POLICY_CLAIMS_LATER_HOSTS_H_

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "scheduler/policy/claims/claim_table.h"
#include "scheduler/policy/claims/pool_supply.h"

namespace xce::sched {

class LaterHosts {
 public:
  // Finds the first room for a job on the usable hosts of a Where. Without hosts if there is none.
  using Search = std::function<Proposal(const Where&)>;

  struct Found {
    Proposal way;  // with only the existing hosts
    std::vector<std::string> new_hosts;
  };

  // All must outlive it. It adds its work units to `work`.
  LaterHosts(View* view, const ClaimTable& claims, size_t* work);

  // The multi-host jobs for which hosts are booting.
  const std::set<JobId>& awaiting_jobs() const { return awaiting_; }
  // The hosts of `where` that were started for the job. Empty if none was.
  std::optional<Where> own_hosts(JobId id, const Where& where) const;
  // For a job for which hosts were started, `where` without those that were started for other
  // waiting jobs. Otherwise empty.
  std::optional<Where> without_hosts_of_others(JobId id, const Where& where) const;
  // Cheap. False: find() has nothing.
  bool may_help(const ClassKey& key);
  // Empty unless the job's first room has later hosts.
  std::optional<Found> find(const Candidate& job, const Search& search);

 private:
  std::optional<Found> find_with(const Candidate& job, bool only_own, const Search& search);

  View& view_;
  const ClaimTable& claims_;
  size_t& work_;
  std::vector<Host> booting_;
  std::set<JobId> awaiting_, with_hosts_;       // the latter also if those have joined
  std::optional<std::vector<PoolRoom>> rooms_;  // once a job asks
  AssumedHosts assumed_;                        // during a search
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_CLAIMS_LATER_HOSTS_H_
