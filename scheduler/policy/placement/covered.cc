#include "scheduler/policy/placement/covered.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

namespace xce::sched {
namespace {

// The search by withholding makes as many selections as cost this number of looks at an offer.
constexpr size_t kLooksOfWithholding = 2048;

class CoveredSearch {
 public:
  CoveredSearch(const Demand& asks, const Where& where, const Supply& supply,
                const Allowance& allowance)
      : asks_(asks), where_(where), supply_(supply), allowance_(allowance) {
    if (asks.parts() == 0) add_offers(asks, where, 0);
    for (uint32_t part = 0; part < asks.parts(); ++part)
      add_offers(asks.part(part), where.of_part(part), part);
    std::sort(options_.begin(), options_.end(),
              [](const Option& a, const Option& b) { return a.order() < b.order(); });
    for (size_t i = 0; i < options_.size(); ++i)
      places_[{options_[i].offer.host->number, options_[i].part}] = i;
  }

  Selection run() const {
    const auto is_like_first = [this](const Option& option) {
      return option.load == options_[0].load && option.units == options_[0].units &&
             option.resources == options_[0].resources;
    };
    const Shape* const shape = asks_.shape();
    const bool can_shrink =
        shape != nullptr && (shape->tasks == 0 || shape->spread) && shape->nodes < shape->max_nodes;
    if (std::all_of(options_.begin(), options_.end(), is_like_first) && !asks_.racks.exclusive &&
        !can_shrink)
      return {};
    Selection found = take_lightest();
    if (found.hosts.empty() && asks_.has_equal_shares()) found = take_of_each_type();
    return found.hosts.empty() ? withhold_shares() : found;
  }

 private:
  struct Option {
    Offer offer;
    uint32_t part = 0;
    uint32_t units = 1;     // tasks, or 1 if the share is fixed
    double load = 0;        // per unit
    std::string resources;  // the names of the host's generic resources

    std::tuple<bool, double, int64_t, int64_t, const std::string&, uint32_t> order() const {
      return {!offer.wanted, load, offer.cost, -int64_t{units}, offer.host->name, part};
    }
  };
  using Units = std::vector<uint32_t>;  // that each option may give

  void add_offers(const Demand& asks, const Where& where, uint32_t part) {
    const Shape* const shape = asks.shape();
    for (Offer& offer : supply_.offers(asks, where, 0)) {
      if (shape != nullptr) offer.tasks = std::min(offer.tasks, std::max(shape->tasks, 1U));
      offer.wanted = shape != nullptr && where.wants(*offer.host);
      const uint32_t units = shape != nullptr ? offer.tasks : 1;
      const double load = allowance_.load_of({offer.host, offer.tasks, part, where.gpu_choice()});
      std::string resources;
      for (const Gres& gres : offer.host->total.gres) resources.append(gres.name).push_back(',');
      options_.push_back({offer, part, units, load / units, std::move(resources)});
    }
  }

  Units first_units(uint32_t count) const {
    Units units;
    for (const Option& option : options_)
      count -= units.emplace_back(std::min(option.units, count));
    return units;
  }

  Selection select(const Units& units) const {
    if (allowance_.looks != nullptr) *allowance_.looks += options_.size();
    const auto is_offered = [&](const HostSlot& host, uint32_t part) {
      const auto place = places_.find({host.number, part});
      return place != places_.end() && units[place->second] != 0;
    };
    if (asks_.parts() != 0) return select_hosts(asks_, where_.only_for_parts(is_offered), supply_);
    const auto offers = [&](const Demand& asks, const Where& way, size_t best) {
      if (asks.need.cpus == 0) return supply_.offers(asks, way, best);  // the vacancy of racks
      std::vector<Offer> some;
      for (size_t i = 0; i < options_.size(); ++i) {
        if (units[i] == 0 || !way.allows(*options_[i].offer.host)) continue;
        some.push_back(options_[i].offer);
        if (asks.shape() != nullptr) some.back().tasks = units[i];
      }
      return some;
    };
    Supply fewer = supply_;
    fewer.offers = std::cref(offers);
    fewer.equal_first = false;
    return select_hosts(asks_, where_, fewer);
  }

  Selection take_lightest() const {
    uint64_t sum = 0;
    for (const Option& option : options_) sum += option.units;
    const auto all = static_cast<uint32_t>(std::min<uint64_t>(sum, UINT32_MAX - 1));
    const uint32_t least = 1 + largest(all, [this](uint32_t count) {
                             return select(first_units(count)).hosts.empty();
                           });
    Selection best;
    const auto is_covered = [&](uint32_t more) {
      Selection found = select(first_units(least + more));
      if (found.hosts.empty() || !allowance_.covers(found.hosts)) return false;
      best = std::move(found);
      return true;
    };
    // More offers leave more to the selector's preferences. The last success has the most.
    if (least <= all && is_covered(0)) largest(all - least, is_covered);
    return best;
  }

  // Types of GPU can have limits of their own, so that the job needs some hosts of each.
  Selection take_of_each_type() const {
    std::map<std::string, std::vector<size_t>> by_type;
    for (size_t i = 0; i < options_.size(); ++i) by_type[options_[i].resources].push_back(i);
    if (by_type.size() < 2) return {};
    Units units(options_.size());
    std::vector<Share> taken;
    for (const auto& type : by_type) {
      const std::vector<size_t>& places = type.second;
      const auto with_first = [&](uint32_t count) {
        std::vector<Share> hosts = taken;
        for (size_t i = 0; i < count; ++i) {
          const Offer& offer = options_[places[i]].offer;
          hosts.push_back({offer.host, offer.tasks, 0, where_.gpu_choice()});
        }
        if (allowance_.looks != nullptr) *allowance_.looks += hosts.size();
        return hosts;
      };
      const auto most = static_cast<uint32_t>(std::min(places.size(), asks_.nodes - taken.size()));
      const uint32_t covered =
          largest(most, [&](uint32_t count) { return allowance_.covers(with_first(count)); });
      taken = with_first(covered);
      for (size_t i = 0; i < covered; ++i) units[places[i]] = 1;
    }
    Selection found = select(units);
    return !found.hosts.empty() && allowance_.covers(found.hosts) ? found : Selection();
  }

  // Any covered selection gives less to one of the hosts of an uncovered one, and costs no less.
  Selection withhold_shares() const {
    std::vector<Units> open = {first_units(UINT32_MAX)};
    std::set<Units> seen;
    Selection best;
    for (size_t left = kLooksOfWithholding / options_.size(); left > 0 && !open.empty(); --left) {
      const Units units = std::move(open.back());
      open.pop_back();
      Selection found = select(units);
      if (found.hosts.empty() || (!best.hosts.empty() && found.cost >= best.cost)) continue;
      if (allowance_.covers(found.hosts)) {
        best = std::move(found);
        if (best.cost == 0) break;
        continue;
      }
      std::map<size_t, uint32_t> taken;  // the heaviest is withheld first
      for (const Share& share : found.hosts)
        taken[places_.at({share.host->number, share.part})] = share.tasks;
      for (const auto& [place, tasks] : taken) {
        Units fewer = units;
        fewer[place] = asks_.shape() != nullptr ? tasks - 1 : 0;
        if (seen.insert(fewer).second) open.push_back(std::move(fewer));
      }
    }
    return best;
  }

  const Demand& asks_;
  const Where& where_;
  const Supply& supply_;
  const Allowance& allowance_;
  std::vector<Option> options_;                             // the lightest first
  std::map<std::pair<uint32_t, uint32_t>, size_t> places_;  // in options_, by host and part
};

}  // namespace

Selection select_covered(const Demand& asks, const Where& where, const Supply& supply,
                         const Allowance& allowance) {
  return CoveredSearch(asks, where, supply, allowance).run();
}

}  // namespace xce::sched
