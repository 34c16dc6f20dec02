// What a job counts against a guarantee, in millionths of a CPU or GPU. PURE.
//
// A job with GPUs counts those of its footprint. Any other job counts, on each host, its larger
// share of the CPUs or the memory.
#ifndef XCE_SCHEDULER_POLICY_VIEW_GUARANTEED_SIZES_H_
#define XCE_SCHEDULER_POLICY_VIEW_GUARANTEED_SIZES_H_

#include <cstdint>
#include <map>
#include <tuple>
#include <utility>
#include <vector>

#include "scheduler/policy/view/site_rules.h"

namespace xce::sched {

// One guaranteed resource of one account.
struct Guarantee {
  enum Resource : uint8_t { kNone, kCpus, kGpus, kFirstType };

  NameId account = 0;
  uint8_t resource = kCpus;  // from kFirstType on: a place in Association::guaranteed_gres

  friend bool operator<(const Guarantee& a, const Guarantee& b) {
    return std::tie(a.account, a.resource) < std::tie(b.account, b.resource);
  }
};

// The guarantee against which jobs of this class count in an account that has one. It is kNone,
// with an amount of 0, if the job's parts would count against different ones.
Guarantee guarantee_for(const SiteRules& rules, NameId account, const ClassKey& key);
uint64_t amount_ppm(const SiteRules& rules, const Guarantee& guarantee);

class GuaranteedSizes {
 public:
  // Both must outlive it.
  GuaranteedSizes(const SiteRules* rules, const HostPool* hosts) : rules_(*rules), hosts_(*hosts) {}

  // The most that a waiting job could get. UINT64_MAX if no host can run it.
  uint64_t waiting_ppm(const ClassKey& key) const { return largest_ppm(key, 0); }
  // Never more than that, or a job could lose the protection of its guarantee by starting.
  // `is_known` becomes false if a host has not been reported yet.
  uint64_t running_ppm(const ClassKey& key, const std::vector<Alloc>& footprint,
                       bool* is_known) const;

 private:
  struct Allowed {  // the hosts that a queue and a job's terms allow
    std::vector<uint32_t> kinds;
    uint32_t hosts = 0;
    std::map<uint32_t, std::pair<uint64_t, uint64_t>> largest_racks;  // CPUs and GPUs, by kind
  };
  const Allowed& allowed_for(const ClassKey& key, uint32_t part) const;
  uint64_t on_kind_ppm(const Demand& key, const Allowed& allowed, uint32_t kind,
                       uint32_t most_hosts) const;
  // A running job can hold more hosts than a limit that was lowered after its start.
  uint64_t largest_ppm(const ClassKey& key, uint32_t held_hosts) const;

  const SiteRules& rules_;
  const HostPool& hosts_;
  // By queue, terms and part.
  mutable std::map<std::tuple<NameId, uint64_t, uint32_t>, Allowed> allowed_;
  mutable std::pair<uint64_t, Index> allowed_at_;  // HostPool::changes() and SiteRules::index()
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_VIEW_GUARANTEED_SIZES_H_
