#include "scheduler/policy/placement/cards_per_host.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <tuple>
#include <vector>

namespace xce::sched {
namespace {

constexpr size_t kMostHosts = 64, kMostFailures = 512;

class CardSearch {
 public:
  CardSearch(const Demand& asks, const Where& where, const Supply& supply,
             const Allowance& allowance)
      : asks_(asks), where_(where), supply_(supply), allowance_(allowance) {
    for (uint32_t part = 0; part < std::max<size_t>(asks.parts(), 1); ++part) {
      const Demand own = asks.parts() == 0 ? asks : asks.part(part);
      for (Offer& offer : supply.offers(own, where_of(part), 0)) {
        offer.wanted = own.shape() != nullptr && where.wants(*offer.host);
        options_.push_back({offer, part});
      }
    }
    std::sort(options_.begin(), options_.end(), [](const Option& a, const Option& b) {
      return std::tuple(a.part, price_of(a.offer), a.offer.host->number) <
             std::tuple(b.part, price_of(b.offer), b.offer.host->number);
    });
  }

  // Adds shares from the options that begin at `first`.
  Selection extend(size_t first) {
    if (is_complete()) return ranked();
    const uint32_t part = asks_.part_of_rank(shares_.size());
    Tried tried;
    for (size_t i = first; i < options_.size() && has_room_for_more(); ++i) {
      const Offer& offer = options_[i].offer;
      if (options_[i].part != part || share_on(*offer.host) != nullptr) continue;
      const uint32_t most = deals() ? std::min(offer.tasks, tasks_left()) : offer.tasks;
      for (uint32_t tasks = most; tasks >= (deals() ? 1 : most); --tasks) {
        Selection found = extend_with({offer.host, tasks, part}, i + 1, &tried);
        if (!found.hosts.empty()) return found;
      }
    }
    return {};
  }

 private:
  struct Option {
    Offer offer;
    uint32_t part = 0;
  };

  // The shares that have failed at one rank, by the host's kind and rack, the tasks and the cards.
  using Tried = std::set<std::tuple<uint32_t, uint32_t, uint32_t, const GpuChoice*>>;

  Where where_of(uint32_t part) const { return asks_.parts() == 0 ? where_ : where_.of_part(part); }
  bool deals() const { return asks_.shape() != nullptr && asks_.shape()->tasks != 0; }

  // Without those that its minimum of hosts needs after the next one.
  uint32_t tasks_left() const {
    int64_t tasks = asks_.shape()->tasks;
    for (const Share& share : shares_) tasks -= share.tasks;
    const int64_t hosts = int64_t{asks_.nodes} - static_cast<int64_t>(shares_.size()) - 1;
    return static_cast<uint32_t>(std::max<int64_t>(tasks - std::max<int64_t>(hosts, 0), 0));
  }

  bool is_complete() const {
    return shares_.size() >= asks_.nodes && (!deals() || tasks_left() == 0);
  }

  bool has_room_for_more() const {
    const size_t most = deals() ? where_.most_hosts_of(*asks_.shape()) : asks_.nodes;
    return failures_ < kMostFailures && shares_.size() < std::min(most, kMostHosts);
  }

  const Share* share_on(const HostSlot& host) const {
    const auto found = std::find_if(shares_.begin(), shares_.end(),
                                    [&host](const Share& share) { return share.host == &host; });
    return found == shares_.end() ? nullptr : &*found;
  }

  std::optional<int64_t> cost_of(const Share& share) const {
    const auto is_own = [&share](const HostSlot& host) { return &host == share.host; };
    const std::vector<Offer> offers =
        supply_.offers({asks_.of(share), 1}, where_of(share.part).only(is_own), 0);
    return offers.empty() ? std::nullopt : std::optional(offers[0].cost);
  }

  Selection extend_with(Share share, size_t next, Tried* tried) {
    const HostSlot& host = *share.host;
    std::vector<const GpuChoice*> choices;
    if (host.has_mixed_gpus()) choices = where_.gpu_choices({asks_.of(share), 1});
    if (choices.empty()) choices.push_back(nullptr);
    const uint32_t rack = where_.binds_racks(asks_) ? host.rack : 0;
    for (size_t i = 0; i < choices.size() && failures_ < kMostFailures; ++i) {
      share.gpu_choice = choices[i];
      const Tried::value_type like(host.kind, rack, share.tasks, share.gpu_choice);
      if (tried->count(like) != 0 || !host.could_fit(asks_.of(share))) continue;
      if (cost_of(share)) {
        tried->insert(like);
        shares_.push_back(share);
        if (allowance_.looks != nullptr) *allowance_.looks += shares_.size();
        Selection found = allowance_.covers(shares_) ? extend(next) : Selection();
        if (!found.hosts.empty()) return found;
        shares_.pop_back();
      }
      ++failures_;
    }
    return {};
  }

  // The selector applies the job's rules for hosts and racks to these shares, and orders them.
  Selection ranked() const {
    const auto offers = [this](const Demand& asks, const Where& way, size_t best) {
      if (asks.need.cpus == 0) return supply_.offers(asks, way, best);  // the vacancy of racks
      std::vector<Offer> some;
      for (const Option& option : options_) {
        const Share* const share = share_on(*option.offer.host);
        if (share == nullptr || share->part != option.part || !way.allows(*share->host)) continue;
        some.emplace_back(option.offer).tasks = share->tasks;
        some.back().stands_for = 1;
      }
      return some;
    };
    const auto is_own = [this](const HostSlot& host, uint32_t part) {
      const Share* const share = share_on(host);
      return share != nullptr && share->part == part;
    };
    Supply chosen = supply_;
    chosen.offers = std::cref(offers);
    chosen.equal_first = false;
    Selection found =
        select_hosts(asks_, asks_.parts() == 0 ? where_ : where_.only_for_parts(is_own), chosen);
    for (Share& share : found.hosts) {
      const Share& own = *share_on(*share.host);
      if (own.tasks != share.tasks) return {};
      share.gpu_choice = own.gpu_choice;
      found.cost = std::max(found.cost, cost_of(own).value_or(0));
    }
    return found;
  }

  const Demand& asks_;
  const Where& where_;
  const Supply& supply_;
  const Allowance& allowance_;
  std::vector<Option> options_;  // by part, the cheapest first
  std::vector<Share> shares_;
  size_t failures_ = 0;
};

}  // namespace

Selection select_cards_per_host(const Demand& asks, const Where& where, const Supply& supply,
                                const Allowance& allowance) {
  const uint32_t most_hosts = asks.shape() != nullptr ? asks.shape()->max_nodes : asks.nodes;
  if (!where.has_gpu_choices(asks) || most_hosts < 2 || asks.nodes > kMostHosts) return {};
  return CardSearch(asks, where, supply, allowance).extend(0);
}

}  // namespace xce::sched
