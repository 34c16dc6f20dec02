// The most memory that any host has free beside a number of CPUs, apart from room that is withheld.
// A job that is refused such room would otherwise cost a look at many hosts without memory. PURE.
#ifndef XCE_SCHEDULER_POLICY_CLAIMS_FREE_SIZES_H_
#define XCE_SCHEDULER_POLICY_CLAIMS_FREE_SIZES_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "scheduler/policy/placement/selector.h"

namespace xce::sched {

// It stays valid while jobs only start.
class FreeSizes {
 public:
  // The hosts for which `is_withheld` is true have free room that only some jobs may take.
  FreeSizes(const HostPool& pool, const std::function<bool(const HostSlot&)>& is_withheld);

  // False: no host has room that `permits` accepts. Adds its work units to `work`.
  bool may_fit(const Need& need, const Where& where, const Permits& permits, size_t* work) const;

 private:
  std::map<uint32_t, uint64_t> most_memory_mb_;  // of the hosts with at least that many free CPUs
  std::vector<const HostSlot*> withheld_;        // left out of that, as they are often the emptiest
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_CLAIMS_FREE_SIZES_H_
