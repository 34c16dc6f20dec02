// What one host can give a job, and how two such offers compare. PURE.
#ifndef XCE_SCHEDULER_POLICY_PLACEMENT_OFFER_H_
#define XCE_SCHEDULER_POLICY_PLACEMENT_OFFER_H_

#include <cstdint>
#include <tuple>

#include "scheduler/policy/hosts/host_pool.h"

namespace xce::sched {

struct Offer {
  const HostSlot* host = nullptr;
  uint32_t tasks = 0;  // that it has room for; 0: it offers nothing
  uint32_t slack = 0;  // decides between hosts that are otherwise equal; usually the free CPUs
  // The price of using the host, such as a delay or lost work; 0 or more. It outranks every
  // preference of the selector.
  int64_t cost = 0;
  const Amounts* free = nullptr;  // what the job would be packed into; null: packing is ignored
  bool kept = false;              // the job ran there before, and stays if its rack rules allow it
  uint32_t stands_for = 1;        // equal hosts in its rack, if the others were left out

  // The selector fills in the rest.
  bool wanted = false;         // the job must have this host
  bool needless_gpus = false;  // the host has GPUs, and the job uses none
  int32_t gpu_loss = 0;        // GpuMix::loss()
  uint32_t free_gpus = 0;
  uint32_t free_in_rack = 0;  // hosts; only for a job of one host
};

// What using the host costs others: the site's money, its weight, and GPUs that others need more.
using Burden = std::tuple<uint64_t, uint32_t, bool, bool>;
inline Burden burden_of(const Offer& offer) {
  const HostSlot& host = *offer.host;
  return {host.price_micros, host.extra_weight, offer.needless_gpus, host.has_guaranteed_gpus};
}

// The order of preference. The smaller value goes first.
inline auto price_of(const Offer& offer) {
  return std::tuple(!offer.wanted, offer.cost, burden_of(offer));
}
inline auto fit_of(const Offer& offer) {
  return std::tie(offer.gpu_loss, offer.free_gpus, offer.slack, offer.free_in_rack,
                  offer.host->name);
}
inline bool is_cheaper(const Offer& a, const Offer& b) { return price_of(a) < price_of(b); }
inline bool is_better(const Offer& a, const Offer& b) {
  return price_of(a) != price_of(b) ? price_of(a) < price_of(b) : fit_of(a) < fit_of(b);
}

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_PLACEMENT_OFFER_H_
