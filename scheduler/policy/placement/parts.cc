#include "scheduler/policy/placement/parts.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "scheduler/policy/placement/packing.h"

namespace xce::sched {
namespace {

using Offers = std::vector<Offer>;

// Each part as a job of its own, which packs it into few racks. An early part may take hosts that a
// later one needs.
Selection one_after_the_other(const Demand& asks, const Where& where, const Supply& supply) {
  Selection all;
  std::set<uint32_t> taken;
  const auto is_left = [&taken](const HostSlot& host) { return taken.count(host.number) == 0; };
  for (uint32_t part = 0; part < asks.parts(); ++part) {
    const Selection one = select_hosts(asks.part(part), where.of_part(part).only(is_left), supply);
    if (one.hosts.empty() || one.cost != 0) return {};
    for (const Share& share : one.hosts) {
      taken.insert(share.host->number);
      all.hosts.push_back({share.host, share.tasks, part, where.gpu_choice()});
    }
  }
  return all;
}

// A bipartite matching of hosts and parts, by augmenting paths.
class Matching {
 public:
  // `offers` has those of each part, best first. It uses none that cost more than `most_cost`.
  Matching(const std::vector<Offers>& offers, uint32_t host_numbers, int64_t most_cost)
      : offers_(offers),
        most_cost_(most_cost),
        owners_(host_numbers, kNobody),
        suitors_(host_numbers),
        next_(offers.size()),
        wanted_(offers.size(), std::vector<std::vector<uint32_t>>(offers.size())) {
    for (uint32_t part = 0; part < offers.size(); ++part)
      for (const Offer& offer : offers[part])
        if (offer.cost <= most_cost) suitors_[offer.host->number].push_back(part);
  }

  Selection run(const Demand& asks) {
    for (uint32_t part = 0; part < offers_.size(); ++part) {
      for (uint32_t missing = asks.terms->parts[part].nodes; missing != 0; --missing) {
        std::vector<bool> asked(offers_.size());
        if (!add_host(part, &asked)) return {};
      }
    }
    Selection found;
    for (uint32_t part = 0; part < offers_.size(); ++part) {
      for (const Offer& offer : offers_[part]) {
        if (owners_[offer.host->number] != part) continue;
        found.hosts.push_back({offer.host, offer.tasks, part});
        found.cost = std::max(found.cost, offer.cost);
      }
    }
    return found;
  }

 private:
  static constexpr uint32_t kNobody = UINT32_MAX;

  // Gives the part its best free host, or one of another part that can get a replacement.
  bool add_host(uint32_t part, std::vector<bool>* asked) {
    (*asked)[part] = true;
    const Offers& own = offers_[part];
    for (size_t& i = next_[part]; i < own.size() && own[i].cost <= most_cost_; ++i)
      if (owners_[own[i].host->number] == kNobody) return give(own[i].host->number, part);
    for (uint32_t other = 0; other < offers_.size(); ++other) {
      std::vector<uint32_t>& hosts = wanted_[part][other];
      while (!hosts.empty() && owners_[hosts.back()] != other) hosts.pop_back();
      if (hosts.empty() || (*asked)[other]) continue;
      const uint32_t host = hosts.back();
      if (add_host(other, asked)) return give(host, part);
    }
    return false;
  }

  bool give(uint32_t host, uint32_t part) {
    owners_[host] = part;
    for (const uint32_t suitor : suitors_[host]) wanted_[suitor][part].push_back(host);
    return true;
  }

  const std::vector<Offers>& offers_;
  const int64_t most_cost_;
  std::vector<uint32_t> owners_;                // by HostSlot::number
  std::vector<std::vector<uint32_t>> suitors_;  // likewise: the parts that could use the host
  std::vector<size_t> next_;                    // by part: its offers before this one are taken
  // [a][b]: hosts that part a could use, and that part b has or had.
  std::vector<std::vector<std::vector<uint32_t>>> wanted_;
};

// The other parts take fewer hosts than the job has, so no part needs more offers than that.
Offers best_offers(const Demand& part, const Where& where, const Supply& supply, size_t count) {
  Offers offers = supply.offers(part, where, count);
  for (Offer& offer : offers) offer.needless_gpus = offer.host->has_gpus() && !uses_gpus(part.need);
  count = std::min(count, offers.size());
  return count < part.nodes ? Offers() : Packer(part, where).best(std::move(offers), count);
}

}  // namespace

Selection select_parts(const Demand& asks, const Where& where, const Supply& supply) {
  Selection best = one_after_the_other(asks, where, supply);
  if (!best.hosts.empty()) return best;
  std::vector<Offers> offers;
  std::vector<int64_t> costs;
  uint32_t host_numbers = 0;
  for (uint32_t part = 0; part < asks.parts(); ++part) {
    offers.push_back(best_offers(asks.part(part), where.of_part(part), supply, asks.nodes));
    if (offers.back().empty()) return {};
    for (const Offer& offer : offers.back()) {
      costs.push_back(offer.cost);
      host_numbers = std::max(host_numbers, offer.host->number + 1);
    }
  }
  std::sort(costs.begin(), costs.end());
  costs.erase(std::unique(costs.begin(), costs.end()), costs.end());
  for (size_t low = 0, high = costs.size(); low < high;) {
    const size_t middle = best.hosts.empty() ? high - 1 : low + (high - low) / 2;
    Selection found = Matching(offers, host_numbers, costs[middle]).run(asks);
    if (found.hosts.empty()) {
      low = middle + 1;
    } else {
      best = std::move(found);
      high = middle;
    }
  }
  for (Share& share : best.hosts) share.gpu_choice = where.gpu_choice();
  return best;
}

}  // namespace xce::sched
