#include "scheduler/policy/placement/cheapest.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

namespace xce::sched {

uint32_t highest_price_rank(const Selection& selection) {
  uint32_t rank = 0;
  for (const Share& share : selection.hosts) rank = std::max(rank, price_rank_of(*share.host));
  return rank;
}

Where cheapest_hosts(const Demand& asks, const Where& where, const Selection& found,
                     const std::function<Selection(const Where&)>& select) {
  const Shape* const shape = asks.shape();
  const bool takes_all = shape != nullptr && (shape->spread || shape->tasks == 0);
  size_t least_hosts = takes_all ? found.hosts.size() : 1;
  Where narrowest = where;
  Selection best = found;
  for (uint32_t rank = highest_price_rank(found); rank > 0; --rank) {
    std::set<const HostSlot*> kept;
    // The hosts of one pool are equal, but a part may be unable to use those of another part.
    std::map<uint32_t, std::vector<const HostSlot*>> by_part;
    for (const Share& share : best.hosts) {
      kept.insert(share.host);
      if (price_rank_of(*share.host) == rank) by_part[share.part].push_back(share.host);
    }
    for (const auto& entry : by_part) {
      const std::vector<const HostSlot*>& hosts = entry.second;
      const auto can_spare = [&](uint32_t count) {
        std::set<const HostSlot*> rest = kept;
        for (size_t i = hosts.size() - count; i < hosts.size(); ++i) rest.erase(hosts[i]);
        // A replacement has room now, so that no further job is preempted to save a host.
        Where fewer = where.only([&asks, rank, rest = std::move(rest)](const HostSlot& host) {
          return rest.count(&host) != 0 || (price_rank_of(host) < rank &&
                                            asks.tasks_in(host.free, host.total, host.idle()) != 0);
        });
        Selection cheaper = select(fewer);
        // A job that takes all free hosts does so only in the pools that it needs.
        const size_t least = count == hosts.size() ? 1 : least_hosts;
        if (cheaper.hosts.size() < least || cheaper.cost > found.cost) return false;
        least_hosts = std::min(least_hosts, cheaper.hosts.size());
        best = std::move(cheaper);
        narrowest = std::move(fewer);
        return true;
      };
      auto spared = static_cast<uint32_t>(hosts.size());
      if (!takes_all || !can_spare(spared)) {
        if (!can_spare(1)) continue;
        // The last call that succeeds spares the most.
        spared = 1 + largest(spared - 1, [&](uint32_t count) { return can_spare(1 + count); });
      }
      for (size_t i = hosts.size() - spared; i < hosts.size(); ++i) kept.erase(hosts[i]);
    }
  }
  return narrowest;
}

}  // namespace xce::sched
