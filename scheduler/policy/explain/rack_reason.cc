#include "scheduler/policy/explain/rack_reason.h"

#include <algorithm>
#include <vector>

#include "model/codes/placement.h"
#include "scheduler/policy/placement/selector.h"

namespace xce::sched {

CodedText rack_reason(const HostPool& pool, const Demand& asks, const Where& where,
                      int64_t now_ms) {
  if (!where.binds_racks(asks)) return {};
  const auto hosts =
      static_cast<uint32_t>(select_now(pool, asks, where.without_racks(), now_ms).size());
  if (hosts == 0) return {};
  const Supply supply = each_host(pool, now_ms, [](const HostSlot& host, const Demand& part) {
    return offer_now(host, part, {});
  });
  const std::vector<Offer> offers = supply.offers(asks, where, 0);
  const size_t free = offers.size();
  if (asks.racks.exclusive) {
    Demand sharing = asks;
    sharing.racks.exclusive = false;
    if (!select_now(pool, sharing, where, now_ms).empty()) return code::kWaitingForIdleRacks();
  }
  // A range of hosts waits for its minimum.
  const uint32_t needed = asks.shape() != nullptr && asks.shape()->tasks == 0 ? asks.nodes : hosts;
  const Network& network = *where.network();
  const RackRules rules = rack_rules(asks, needed, now_ms, network);
  uint32_t racks = rules.max_racks == 0 ? UINT32_MAX : rules.max_racks;
  if (rules.counted_level == 0 && rules.max_groups != 0) racks = std::min(racks, rules.max_groups);
  if (racks == 1 || rules.within_level == 0 || rules.segment == needed) {
    return code::kWaitingForRack(free, needed);
  }
  std::vector<uint32_t> in_rack(network.racks.size());
  for (const Offer& offer : offers) ++in_rack[network.places[offer.host->rack]];
  if (rules.segment != 0) {
    uint32_t segments = 0;
    for (const uint32_t count : in_rack) {
      segments += std::min(count / rules.segment, rules.spread ? 1 : UINT32_MAX);
    }
    const uint32_t wanted = (needed + rules.segment - 1) / rules.segment;
    if (segments < wanted) return code::kWaitingForSegments(free, segments, wanted, rules.segment);
  }
  std::sort(in_rack.rbegin(), in_rack.rend());
  uint32_t in_largest = 0;
  for (size_t i = 0; i < in_rack.size() && i < racks; ++i) in_largest += in_rack[i];
  if (in_largest < needed && racks != UINT32_MAX)
    return code::kWaitingForRacks(free, racks, needed);
  return code::kWaitingForRackGroup(free, needed);
}

}  // namespace xce::sched
