#include "scheduler/policy/placement/in_racks.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "scheduler/policy/placement/packing.h"
#include "scheduler/policy/placement/rack_choice.h"

namespace xce::sched {
namespace {

using Offers = std::vector<Offer>;

// A job with a range of hosts is tried with at most about this many numbers of hosts.
constexpr uint32_t kMaxHostCounts = 32;

uint64_t divide_rounding_up(uint64_t count, uint64_t size) { return (count + size - 1) / size; }

bool takes_all_hosts(const Shape& shape) { return shape.spread || shape.tasks == 0; }

class RackSearch {
 public:
  RackSearch(const Demand& asks, const Shape* shape, const Where& where, int64_t time_ms,
             Offers offers)
      : asks_(asks),
        shape_(shape),
        network_(*where.network()),
        packer_(asks, where),
        time_ms_(time_ms),
        offers_(std::move(offers)) {
    places_.reserve(offers_.size());
    for (const Offer& offer : offers_) places_.push_back(place_of(offer));
  }

  Offers run() {
    keep_ = std::any_of(offers_.begin(), offers_.end(), [](const Offer& o) { return o.kept; });
    Offers taken = at_lowest_price();
    if (taken.empty() && std::exchange(keep_, false)) taken = at_lowest_price();
    return taken;
  }

 private:
  using Price = std::pair<int64_t, Burden>;
  static Price price(const Offer& offer) {
    return offer.wanted ? Price() : Price(offer.cost, burden_of(offer));
  }

  uint32_t place_of(const Offer& offer) const { return network_.places[offer.host->rack]; }

  Offers at_lowest_price() {
    std::vector<Price> prices;
    for (const Offer& offer : offers_) {
      if (prices.empty() || prices.back() != price(offer)) prices.push_back(price(offer));
    }
    std::sort(prices.begin(), prices.end());
    prices.erase(std::unique(prices.begin(), prices.end()), prices.end());
    limit_ = prices.back();
    Offers taken = within_limit();
    if (taken.empty() || (shape_ != nullptr && takes_all_hosts(*shape_))) return taken;
    for (size_t low = 0, high = prices.size() - 1; low < high;) {
      const size_t middle = low + (high - low) / 2;
      limit_ = prices[middle];
      if (Offers cheaper = within_limit(); cheaper.empty()) {
        low = middle + 1;
      } else {
        taken = std::move(cheaper);
        high = middle;
      }
    }
    return taken;
  }

  Offers within_limit() const {
    if (shape_ == nullptr) {
      Offers taken = take_hosts(asks_.nodes, 0);
      sort_by_network(&taken);
      return taken;
    }
    Offers anywhere = packer_.dealt(offers_if([](size_t) { return true; }), *shape_);
    if (anywhere.empty()) return {};
    const auto hosts = static_cast<uint32_t>(anywhere.size());
    const bool packs = !takes_all_hosts(*shape_) && shape_->nodes != shape_->max_nodes;
    if (packs && asks_.racks.segment == 0) {
      if (Offers taken = take_tasks(hosts); sort_and_check(&taken)) return taken;
    }
    for (const uint32_t count : host_counts(hosts)) {
      Shape fixed = *shape_;
      fixed.nodes = fixed.max_nodes = count;
      // Hosts with room for an equal share are sure to hold the job. Smaller ones may do, too.
      const auto share = static_cast<uint32_t>(divide_rounding_up(shape_->tasks, count));
      Offers taken = packer_.dealt(take_hosts(count, share), fixed);
      if (taken.empty() && share > 1) taken = packer_.dealt(take_hosts(count, 0), fixed);
      if (sort_and_check(&taken)) return taken;
    }
    return sort_and_check(&anywhere) ? anywhere : Offers();
  }

  // The numbers of hosts to try, starting with the number that the job would get without racks.
  std::vector<uint32_t> host_counts(uint32_t first) const {
    const uint32_t segment = asks_.racks.segment;
    const bool downwards = takes_all_hosts(*shape_);
    const uint32_t last = downwards ? std::max(shape_->nodes, shape_->wanted)
                                    : std::min<uint64_t>(shape_->max_nodes, offers_.size());
    std::vector<uint32_t> valid;
    for (uint32_t count = std::min(first, last); count <= std::max(first, last); ++count) {
      if (segment == 0 || count <= segment || count % segment == 0) valid.push_back(count);
    }
    if (downwards) std::reverse(valid.begin(), valid.end());
    if (!downwards && valid.size() > kMaxHostCounts) valid.resize(kMaxHostCounts);
    const size_t step = valid.size() / kMaxHostCounts + 1;
    std::vector<uint32_t> counts;
    for (size_t i = 0; i < valid.size(); ++i) {
      if (i % step == 0 || i + 1 == valid.size()) counts.push_back(valid[i]);
    }
    return counts;
  }

  struct Tally {  // of one rack
    uint64_t hosts = 0, tasks = 0, wanted = 0, kept = 0;
  };
  bool counts(const Offer& offer, uint32_t min_tasks) const {
    return price(offer) <= limit_ && (offer.tasks >= min_tasks || offer.wanted);
  }
  std::vector<Tally> tally(uint32_t min_tasks) const {
    std::vector<Tally> racks(network_.racks.size());
    for (size_t i = 0; i < offers_.size(); ++i) {
      const Offer& offer = offers_[i];
      if (!counts(offer, min_tasks)) continue;
      Tally& rack = racks[places_[i]];
      ++rack.hosts;
      rack.tasks += offer.tasks;
      rack.wanted += offer.wanted ? 1 : 0;
      rack.kept += keep_ && offer.kept ? 1 : 0;
    }
    return racks;
  }

  // `count` hosts that have room for at least `min_tasks` each.
  Offers take_hosts(uint32_t count, uint32_t min_tasks) const {
    const RackRules rules = rack_rules(asks_, count, time_ms_, network_);
    const uint32_t unit = std::max(rules.segment, 1U);
    if (count % unit != 0) return {};
    const std::vector<Tally> racks = tally(min_tasks);
    std::vector<RackRoom> rooms;
    for (uint32_t place = 0; place < racks.size(); ++place) {
      const Tally& rack = racks[place];
      const uint64_t room = std::min<uint64_t>(rack.hosts / unit, rules.spread ? 1 : UINT32_MAX);
      const uint64_t must = divide_rounding_up(rack.wanted, unit);
      if (must > room) return {};
      const uint64_t kept = std::min(divide_rounding_up(rack.kept, unit), room);
      if (room != 0) rooms.push_back({place, room, std::max(must, kept)});
    }
    rooms = choose_racks(network_, rules, rooms, count / unit);
    if (rooms.empty()) return {};
    const std::vector<size_t> chosen = index_by_place(rooms);
    std::vector<Offers> of_rack(rooms.size());
    for (size_t i = 0; i < offers_.size(); ++i) {
      const size_t rack = chosen[places_[i]];
      if (rack < rooms.size() && counts(offers_[i], min_tasks)) of_rack[rack].push_back(offers_[i]);
    }
    Offers taken;
    for (size_t rack = 0; rack < rooms.size(); ++rack) {
      const size_t hosts = rooms[rack].taken * unit;
      const Offers here = shape_ == nullptr ? packer_.best(std::move(of_rack[rack]), hosts)
                                            : packer_.roomiest(std::move(of_rack[rack]), hosts);
      taken.insert(taken.end(), here.begin(), here.end());
    }
    return taken;
  }

  // Racks with room for the job's tasks, on any number of hosts. The rules are those for `hosts`.
  Offers take_tasks(uint32_t hosts) const {
    const std::vector<Tally> racks = tally(0);
    std::vector<RackRoom> rooms;
    for (uint32_t place = 0; place < racks.size(); ++place) {
      const Tally& rack = racks[place];
      if (rack.tasks != 0) rooms.push_back({place, rack.tasks, std::max(rack.wanted, rack.kept)});
    }
    rooms =
        choose_racks(network_, rack_rules(asks_, hosts, time_ms_, network_), rooms, shape_->tasks);
    // A job that fits on one host is not split for the sake of a tighter rack.
    if (rooms.empty() || hosts == 1) return {};
    const std::vector<size_t> chosen = index_by_place(rooms);
    return packer_.dealt(offers_if([&](size_t i) { return chosen[places_[i]] < rooms.size(); }),
                         *shape_);
  }

  // For each rack of the network its index in `rooms`, or their number if it is not among them.
  std::vector<size_t> index_by_place(const std::vector<RackRoom>& rooms) const {
    std::vector<size_t> indices(network_.racks.size(), rooms.size());
    for (size_t i = 0; i < rooms.size(); ++i) indices[rooms[i].place] = i;
    return indices;
  }

  template <typename Filter>
  Offers offers_if(Filter filter) const {
    Offers some;
    for (size_t i = 0; i < offers_.size(); ++i) {
      if (counts(offers_[i], 0) && filter(i)) some.push_back(offers_[i]);
    }
    return some;
  }

  void sort_by_network(Offers* offers) const {
    std::sort(offers->begin(), offers->end(), [this](const Offer& a, const Offer& b) {
      return a.host->rack != b.host->rack ? place_of(a) < place_of(b)
                                          : precedes_in_network(a.host->name, b.host->name);
    });
  }

  // Whether these are hosts that meet the rules.
  bool sort_and_check(Offers* offers) const {
    if (offers->empty()) return false;
    sort_by_network(offers);
    std::vector<std::string_view> locations;
    for (const Offer& offer : *offers)
      locations.push_back(network_.racks[place_of(offer)].location);
    const auto hosts = static_cast<uint32_t>(offers->size());
    return meets(rack_rules(asks_, hosts, time_ms_, network_), locations);
  }

  const Demand& asks_;
  const Shape* const shape_;
  const Network& network_;
  const Packer packer_;
  const int64_t time_ms_;
  const Offers offers_;
  std::vector<uint32_t> places_;  // of the offers' racks
  Price limit_;                   // more expensive offers are ignored
  bool keep_ = false;             // the job stays on its kept hosts, as far as they fill segments
};

}  // namespace

std::vector<Offer> take_in_racks(const Demand& asks, const Shape* shape, const Where& where,
                                 int64_t time_ms, std::vector<Offer> offers) {
  if (offers.empty() || offers.size() < asks.nodes) return {};
  return RackSearch(asks, shape, where, time_ms, std::move(offers)).run();
}

}  // namespace xce::sched
