#include "scheduler/policy/claims/free_sizes.h"

#include <algorithm>

namespace xce::sched {

FreeSizes::FreeSizes(const HostPool& pool,
                     const std::function<bool(const HostSlot&)>& is_withheld) {
  for (auto host = pool.by_free().rbegin(); host != pool.by_free().rend(); ++host) {
    const uint64_t memory_mb = host->slot->free.memory_mb;
    if (!most_memory_mb_.empty() && memory_mb <= most_memory_mb_.begin()->second) continue;
    if (is_withheld(*host->slot)) {
      withheld_.push_back(host->slot);
    } else {
      most_memory_mb_[host->free_cpus] = memory_mb;
    }
  }
}

bool FreeSizes::may_fit(const Need& need, const Where& where, const Permits& permits,
                        size_t* work) const {
  const auto hosts = most_memory_mb_.lower_bound(need.cpus);
  if (hosts != most_memory_mb_.end() && hosts->second >= need.memory_mb) return true;
  return std::any_of(withheld_.begin(), withheld_.end(), [&](const HostSlot* host) {
    ++*work;
    return host->fits_now(need) && where.allows(*host) && permits(*host, need);
  });
}

}  // namespace xce::sched
