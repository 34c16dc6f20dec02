// The most memory that any host has free beside a number of CPUs. Hosts are sorted only by their
// free CPUs, so a job that lacks memory would otherwise cost a look at each of them. PURE.
#ifndef XCE_SCHEDULER_POLICY_ROUND_FREE_SIZES_H_
#define XCE_SCHEDULER_POLICY_ROUND_FREE_SIZES_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "scheduler/policy/round/claims.h"

namespace xce::sched {

// It stays valid while jobs only start.
class FreeSizes {
 public:
  FreeSizes(const HostPool& pool, const Claims& claims);

  // False: no host has room that `permits` accepts. Adds the work to `looks`.
  bool may_fit(const Need& need, const Where& where, const Permits& permits, size_t* looks) const;

 private:
  std::map<uint32_t, uint64_t> most_memory_mb_;  // of the hosts with at least that many free CPUs
  std::vector<const HostSlot*> claimed_;         // left out of that, as they are often the emptiest
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ROUND_FREE_SIZES_H_
