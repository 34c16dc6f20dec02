// The sums of the running jobs that limits and budgets apply to. PURE.
#ifndef XCE_SCHEDULER_POLICY_SHARES_RUNNING_H_
#define XCE_SCHEDULER_POLICY_SHARES_RUNNING_H_

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/btree_set.h"
#include "model/accounting/budget.h"
#include "model/accounting/quota.h"
#include "scheduler/policy/shares/accounts.h"

namespace xce::sched {

// Of the footprints of some jobs (model/accounting/footprint.h).
struct Sums {
  // Of a generic resource with all its types, in millionths.
  uint64_t ppm_of(std::string_view kind) const;

  uint32_t jobs = 0;
  uint64_t cpus = 0, gpu_ppm = 0, memory_mb = 0;
  uint64_t hosts = 0;  // a host counts once per job; see Use::distinct_hosts_with()
  std::array<uint64_t, Resources::kKinds> reserved_s{};  // their cost up to their time limits
  std::map<std::string, uint64_t> gres_ppm;
};

struct JobUse : Sums {
  Resources rates;
  std::vector<std::string> host_names;  // empty if they are not known, or no limit needs them
};

// Whether the quota limits the number of distinct hosts that running jobs use.
inline bool limits_hosts(const Quota& quota) {
  return quota_limit(quota, &Quota::max_hosts).has_value();
}

struct Use : Sums {
  void add(const JobUse& job, bool counts_hosts);
  void subtract(const JobUse& job);
  // The number of distinct hosts with the job's. If those are not known, the least possible.
  uint64_t distinct_hosts_with(const JobUse& job) const;

  std::map<std::string, uint32_t> jobs_by_host;  // only under a limit on distinct hosts
};

class Running {
 public:
  void add(const Holder& holder, JobId id, const JobUse& job, bool counts_hosts);
  void subtract(const Holder& holder, JobId id, const JobUse& job);
  const Use& of(const Holder& holder) const { return held_by(holder).use; }
  const absl::btree_set<JobId>& jobs_of(const Holder& holder) const { return held_by(holder).jobs; }
  void clear() { held_.clear(); }

 private:
  struct Held {
    Use use;
    absl::btree_set<JobId> jobs;
  };

  const Held& held_by(const Holder& holder) const;

  std::map<Holder, Held> held_;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_SHARES_RUNNING_H_
