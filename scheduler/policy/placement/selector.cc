// Details of the selection; selector.h gives the idea.
//
// Part of a limit may be set aside for an earlier job. If the chosen hosts need that part, the
// selector searches again without it.
//
// The state machine verifies each start with the same rack rules as the selector
// (`model/types/rack_rules.h`). A job with exclusive racks also holds the hosts that it does not
// use in those racks, so they look busy to other jobs.
//
// The scheduler keeps equivalent hosts next to each other in its list, so most selections examine
// only a few hosts:
// - A start on one host: One host of each kind, and one idle host per rack.
// - A multi-host job in racks: Every host that has room.
// - A promise of a later start: Every host.
#include "scheduler/policy/placement/selector.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "scheduler/policy/hosts/host_profile.h"
#include "scheduler/policy/placement/cards_per_host.h"
#include "scheduler/policy/placement/covered.h"
#include "scheduler/policy/placement/in_racks.h"
#include "scheduler/policy/placement/packing.h"
#include "scheduler/policy/placement/parts.h"

namespace xce::sched {
namespace {

using Offers = std::vector<Offer>;

// What an offer costs beyond the look at its host, in such looks.
constexpr size_t kLooksOfRating = 4;
constexpr size_t kLooksOfRacks = 2;

Burden highest_burden(const Offers& offers) {
  Burden highest;
  for (const Offer& offer : offers) highest = std::max(highest, burden_of(offer));
  return highest;
}

// Decides between alternatives, such as features that all hosts of a job must share.
using Expense = std::tuple<int64_t, uint64_t, uint32_t>;
Expense expense_of(const Selection& selection) {
  Expense highest;
  for (const Share& share : selection.hosts) {
    const HostSlot& host = *share.host;
    highest = std::max(highest, {selection.cost, host.price_micros, host.extra_weight});
  }
  return highest;
}

bool is_better_than(const Selection& found, const Selection& best) {
  return !found.hosts.empty() && (best.hosts.empty() || expense_of(found) < expense_of(best));
}

bool cannot_be_beaten(const Selection& best) {
  return !best.hosts.empty() && expense_of(best) == Expense();
}

// One job on the hosts of one way of its Where.
class Search {
 public:
  Search(const Demand& asks, const Where& where, const Supply& supply)
      : asks_(asks), where_(where), supply_(supply), network_(where.network()) {
    if (network_ != nullptr && asks.racks.exclusive) find_vacant_racks();
  }

  Selection run() const {
    Selection selection;
    const Offers taken = asks_.shape() == nullptr ? take_equal(asks_) : take_shaped();
    selection.hosts.reserve(taken.size());
    for (const Offer& offer : taken) {
      selection.hosts.push_back({offer.host, offer.tasks, 0, where_.gpu_choice()});
      selection.cost = std::max(selection.cost, offer.cost);
    }
    for (size_t i = 0; !vacant_.empty() && i < taken.size(); ++i) {
      if (i > 0 && taken[i].host->rack == taken[i - 1].host->rack) continue;
      const std::vector<const HostSlot*>& hosts = vacant_[place_of(taken[i])].hosts;
      selection.vacated.insert(selection.vacated.end(), hosts.begin(), hosts.end());
    }
    return selection;
  }

 private:
  struct Vacancy {  // of one rack
    std::vector<const HostSlot*> hosts;
    int64_t cost = 0;
  };

  uint32_t place_of(const Offer& offer) const { return network_->places[offer.host->rack]; }

  void find_vacant_racks() {
    vacant_.resize(network_->racks.size());
    for (const Offer& offer : supply_.offers({asks_.vacancy()}, Where(), 0)) {
      Vacancy& rack = vacant_[place_of(offer)];
      rack.hosts.push_back(offer.host);
      rack.cost = std::max(rack.cost, offer.cost);
    }
  }

  bool is_vacant(uint32_t place) const {
    const Network::Rack& rack = network_->racks[place];
    return supply_.all_idle ||
           (vacant_[place].hosts.size() == rack.usable_hosts && !rack.has_unusable_busy_host);
  }

  Offers offers_for(const Demand& asks, size_t best) const {
    Offers offers = supply_.offers(asks, where_, vacant_.empty() ? best : 0);
    if (!vacant_.empty()) {
      offers.erase(std::remove_if(offers.begin(), offers.end(),
                                  [this](const Offer& o) { return !is_vacant(place_of(o)); }),
                   offers.end());
    }
    const bool without_gpus = !uses_gpus(asks.need);
    for (Offer& offer : offers) {
      offer.needless_gpus = without_gpus && offer.host->has_gpus();
      offer.wanted = asks.shape() != nullptr && where_.wants(*offer.host);
      if (!vacant_.empty()) offer.cost = std::max(offer.cost, vacant_[place_of(offer)].cost);
    }
    return offers;
  }

  // Each of the job's hosts gets the same need.
  Offers take_equal(const Demand& asks) const {
    if (network_ != nullptr && asks.nodes > 1) {
      return take_in_racks(asks, nullptr, where_, supply_.time_ms, offers_for(asks, 0));
    }
    Offers offers = offers_for(asks, asks.nodes);
    if (network_ != nullptr && offers.size() > 1) {
      std::vector<uint32_t> free_in_rack(network_->racks.size());
      const int64_t cost = std::min_element(offers.begin(), offers.end(), is_cheaper)->cost;
      for (const Offer& offer : offers) {
        if (offer.cost == cost) free_in_rack[place_of(offer)] += offer.stands_for;
      }
      for (Offer& offer : offers) offer.free_in_rack = free_in_rack[place_of(offer)];
    }
    return Packer(asks, where_).best(std::move(offers), asks.nodes);
  }

  // Shares that differ by at most one task, on the shape's minimum of hosts.
  Offers take_nearly_equal() const {
    const Shape& shape = *asks_.shape();
    const uint32_t each = shape.tasks / shape.nodes + (shape.tasks % shape.nodes != 0 ? 1 : 0);
    if (shape.contiguous || shape.tasks_per_socket != 0 || (shape.fill_hosts && shape.nodes > 1) ||
        shape.tasks < shape.nodes || each > shape.tasks_per_host || shape.wanted != 0 ||
        shape.spread) {
      return {};
    }
    Offers taken = take_equal(asks_.in_equal_shares(each, shape.nodes));
    const uint64_t too_many = uint64_t{each} * shape.nodes - shape.tasks;
    for (size_t i = 0; i < taken.size() && i < too_many; ++i) --taken[i].tasks;
    return taken;
  }

  Shape limited_shape() const {
    Shape shape = *asks_.shape();
    shape.max_nodes = where_.most_hosts_of(shape);
    if (where_.is_packed()) shape.spread = false;
    if (supply_.most_hosts == 0) return shape;
    shape.spread = false;
    if (shape.tasks != 0) return shape;
    uint32_t least = std::max(shape.nodes, shape.wanted);
    const uint32_t segment = asks_.racks.segment;
    if (segment != 0 && least > segment) least += (segment - least % segment) % segment;
    shape.max_nodes = std::min(shape.max_nodes, std::max(least, supply_.most_hosts));
    return shape;
  }

  Offers take_shaped() const {
    Offers equal = supply_.equal_first ? take_nearly_equal() : Offers();
    if (!equal.empty() && highest_burden(equal) == Burden()) return equal;
    const Shape shape = limited_shape();
    Offers offers = offers_for(asks_, 0);
    Offers dealt = network_ != nullptr
                       ? take_in_racks(asks_, &shape, where_, supply_.time_ms, std::move(offers))
                       : Packer(asks_, where_).dealt(std::move(offers), shape);
    // More hosts are worth it only if that keeps the job off paid or heavy hosts, or needed GPUs.
    const bool is_worth_it = !dealt.empty() && highest_burden(dealt) < highest_burden(equal);
    return equal.empty() || is_worth_it ? dealt : equal;
  }

  const Demand& asks_;
  const Where& where_;
  const Supply& supply_;
  const Network* const network_;
  std::vector<Vacancy> vacant_;  // by place; empty unless the job has its racks to itself
};

// The offer of a host that has room for so many tasks now.
Offer permitted_offer(const HostSlot& host, const Demand& asks, uint32_t tasks,
                      const Permits& permits) {
  if (tasks > 0 && permits) {
    if (asks.shape() != nullptr) {
      tasks = largest(tasks, [&](uint32_t count) { return permits(host, asks.of(count)); });
    } else if (!permits(host, asks.need)) {
      tasks = 0;
    }
  }
  return {&host, tasks, host.free.cpus, 0, &host.free};
}

Offer idle_offer(const HostSlot& host, const Demand& asks) {
  return {&host, asks.tasks_in(host.total, host.total, true), host.total.cpus};
}

// The first host of the next kind (HostPool::Listed).
HostPool::ByFree::const_iterator skip_kind(const HostPool::ByFree& hosts,
                                           HostPool::ByFree::const_iterator host) {
  const auto next = std::next(host);
  if (next == hosts.end() || next->kind() != host->kind()) return next;
  return hosts.lower_bound({host->free_cpus, host->idle_in_rack, host->gpu_state,
                            host->price_micros, host->extra_weight + 1});
}

// From this host on, skips each number of free CPUs with which no host has that much memory free.
HostPool::ByFree::const_iterator skip_without_memory(const HostPool& pool,
                                                     const HostPool::ByFree& hosts,
                                                     HostPool::ByFree::const_iterator host,
                                                     uint64_t memory_mb, size_t* looks) {
  while (host != hosts.end() && pool.most_free_memory_mb(host->free_cpus) < memory_mb) {
    ++*looks;
    if (host->free_cpus == UINT32_MAX) return hosts.end();
    host = hosts.lower_bound({host->free_cpus + 1});
  }
  return host;
}

// Walks over the hosts from the tightest fit upwards, and looks at no more than `best` of each kind.
// Nothing beats a tight host without GPUs, price or weight, so the walk ends with enough of those.
Offers offers_now(const HostPool& pool, const Demand& asks, const Where& where, size_t best,
                  const Permits& permits, size_t* looks) {
  Offers offers;
  const HostPool::ByFree& hosts =
      gpus_in(asks.need.gres) != 0 ? pool.with_free_gpus() : pool.by_free();
  if (asks.nodes > hosts.size()) return offers;
  const HostPool::Listed* last = nullptr;  // that made an offer
  size_t of_kind = 0;
  size_t without_gpus = 0;
  uint32_t most_cpus = UINT32_MAX;
  std::optional<uint32_t> checked_cpus;  // with which some host has the memory
  for (auto it = hosts.lower_bound({asks.need.cpus}); it != hosts.end();) {
    if (checked_cpus != it->free_cpus) {
      it = skip_without_memory(pool, hosts, it, asks.need.memory_mb, looks);
      if (it == hosts.end() || it->free_cpus > most_cpus) break;
      checked_cpus = it->free_cpus;
    }
    ++*looks;
    const HostSlot& host = *it->slot;
    const uint32_t tasks = asks.tasks_in(host.free, host.total, host.idle());
    if (tasks == 0 && host.has_gpus()) {
      it = skip_kind(hosts, it);
      continue;
    }
    Offer offer = where.allows(host) ? permitted_offer(host, asks, tasks, permits) : Offer();
    if (offer.tasks == 0) {
      ++it;
      continue;
    }
    of_kind = last != nullptr && last->kind() == it->kind() ? of_kind + 1 : 1;
    last = &*it;
    if (best != 0 && it->idle_in_rack != 0) offer.stands_for = pool.racks().idle_hosts(host.rack);
    offers.push_back(offer);
    *looks += (host.has_gpus() ? kLooksOfRating : 0) + (where.network() ? kLooksOfRacks : 0);
    const bool is_plain = !host.has_gpus() && host.price_micros == 0 && host.extra_weight == 0;
    if (is_plain && ++without_gpus == best) {
      if (it->idle_in_rack == 0) break;
      most_cpus = it->free_cpus;  // an idle host like it may be in a fuller rack
    }
    it = of_kind == best ? skip_kind(hosts, it) : std::next(it);
  }
  return offers;
}

// An early part may take the light hosts that a later one needs more.
Selection select_lightest_parts(const Demand& asks, const Where& where, const Supply& supply) {
  Selection best = select_parts(asks, where, supply);
  while (true) {
    const auto [cost, price_micros, weight] = expense_of(best);
    if (price_micros == 0 && weight == 0) return best;
    const auto is_lighter = [most = std::pair(price_micros, weight)](const HostSlot& host) {
      return std::pair(host.price_micros, host.extra_weight) < most;
    };
    Selection lighter = select_parts(asks, where.only(is_lighter), supply);
    if (!is_better_than(lighter, best)) return best;
    best = std::move(lighter);
  }
}

Selection select_by_cost(const Demand& asks, const Where& where, const Supply& supply) {
  if (asks.parts() != 0) return select_lightest_parts(asks, where, supply);
  Selection best;
  where.each_way([&](const Where& way) {
    if (cannot_be_beaten(best)) return;
    Selection found = Search(asks, way, supply).run();
    if (is_better_than(found, best)) best = std::move(found);
  });
  return best;
}

bool is_within_allowance(const Where& where, const Selection& found) {
  return !found.hosts.empty() &&
         (where.allowance() == nullptr || where.allowance()->covers(found.hosts));
}

// A host with several types of GPU gives a job the first ones, unless the job names a type.
Selection select_by_gpu_choice(const Demand& asks, const Where& where, const Supply& supply) {
  Selection best;
  for (const GpuChoice* const choice : where.gpu_choices(asks)) {
    Selection found =
        select_hosts(asks.with_gpu_choice(*choice), where.with_gpu_choice(asks, choice), supply);
    if (is_within_allowance(where, found) && is_better_than(found, best)) best = std::move(found);
    if (cannot_be_beaten(best)) break;
  }
  return best;
}

}  // namespace

std::vector<const HostSlot*> Selection::all_hosts() const {
  std::vector<const HostSlot*> all = vacated;
  for (const Share& share : hosts) all.push_back(share.host);
  return all;
}

Supply each_host(const HostPool& pool, int64_t time_ms,
                 std::function<Offer(const HostSlot&, const Demand&)> offer) {
  const auto offers = [&pool, offer = std::move(offer)](const Demand& asks, const Where& where,
                                                        size_t /*best*/) {
    std::vector<Offer> all;
    all.reserve(pool.usable_hosts());
    for (const auto& [name, host] : pool.hosts()) {
      if (!host.usable() || !where.allows(host)) continue;
      const Offer one = offer(host, asks);
      if (one.tasks > 0) all.push_back(one);
    }
    return all;
  };
  return {offers, time_ms};
}

Selection select_hosts(const Demand& asks, const Where& where, const Supply& supply) {
  if (where.allowance() == nullptr) return select_by_cost(asks, where, supply);
  const Where unlimited = where.with_allowance(nullptr);
  Selection best = select_by_cost(asks, unlimited, supply);
  if (best.hosts.empty() || is_within_allowance(where, best)) return best;
  Selection covered = select_covered(asks, unlimited, supply, *where.allowance());
  if (covered.hosts.empty() || expense_of(best) < expense_of(covered)) {
    Selection typed = select_by_gpu_choice(asks, where, supply);
    if (is_better_than(typed, covered)) covered = std::move(typed);
  }
  if (covered.hosts.empty()) {
    covered = select_cards_per_host(asks, unlimited, supply, *where.allowance());
  }
  return covered.hosts.empty() ? best : covered;
}

Permits unreserved_between(int64_t from_ms, int64_t until_ms) {
  return [from_ms, until_ms](const HostSlot& host, const Need& need) {
    return host.excludes(need, from_ms, until_ms) == nullptr;
  };
}

Offer offer_now(const HostSlot& host, const Demand& asks, const Permits& permits) {
  return permitted_offer(host, asks, asks.tasks_in(host.free, host.total, host.idle()), permits);
}

std::vector<Share> select_now(const HostPool& pool, const Demand& asks, const Where& where,
                              int64_t now_ms, const Permits& permits, size_t* looks) {
  return select_free(pool, asks, where, now_ms, permits, looks).hosts;
}

Selection select_free(const HostPool& pool, const Demand& asks, const Where& where, int64_t now_ms,
                      const Permits& permits, size_t* looks) {
  size_t looked = 0;
  bool has_other_cards = false;  // of which another type may be permitted
  const auto noting = [&](const HostSlot& host, const Need& need) {
    const bool may = !permits || permits(host, need);
    has_other_cards = has_other_cards || (!may && host.has_mixed_gpus());
    return may;
  };
  const Permits asked = where.has_mixed_gpus() ? Permits(noting) : Permits();
  const auto offers = [&](const Demand& part, const Where& way, size_t best) {
    return offers_now(pool, part, way, best, asked ? asked : permits, &looked);
  };
  Supply supply{std::cref(offers), now_ms};
  supply.equal_first = true;
  Selection selection = select_hosts(asks, where, supply);
  if (selection.hosts.empty() && has_other_cards)
    selection = select_by_gpu_choice(asks, where, supply);
  if (looks != nullptr) *looks += looked;
  return selection;
}

Supply idle_hosts(const HostPool& pool) {
  Supply supply = each_host(pool, kNever, idle_offer);
  supply.all_idle = true;
  return supply;
}

std::vector<Share> select_if_idle(const HostPool& pool, const Demand& asks, const Where& where) {
  return select_hosts(asks, where, idle_hosts(pool)).hosts;
}

std::vector<Share> select_among_idle(const std::vector<Share>& hosts, const Demand& asks,
                                     const Where& where) {
  const auto offers = [&hosts](const Demand& part, const Where& way, size_t /*best*/) {
    Offers all;
    for (const Share& share : hosts)
      if (way.allows(*share.host)) all.push_back(idle_offer(*share.host, part));
    return all;
  };
  Supply supply{offers, kNever};
  supply.all_idle = true;
  return select_hosts(asks, where, supply).hosts;
}

std::vector<HostNeed> needs_on(const Selection& selection, const Demand& asks) {
  std::vector<HostNeed> needs;
  needs.reserve(selection.hosts.size() + selection.vacated.size());
  for (const Share& share : selection.hosts) needs.push_back({share.host, asks.of(share)});
  for (const HostSlot* const host : selection.vacated) needs.push_back({host, asks.vacancy()});
  return needs;
}

int64_t unreserved_ms(const Selection& selection, const Demand& asks, int64_t now_ms,
                      int64_t duration_ms) {
  int64_t time_ms = now_ms;
  for (const auto& [host, need] : needs_on(selection, asks))
    time_ms = std::max(time_ms, unreserved_ms(*host, need, now_ms, duration_ms));
  return time_ms;
}

std::vector<Share> select_fewer(const Demand& asks, const Where& where, int64_t now_ms,
                                const std::vector<Share>& hosts, uint32_t count) {
  const auto offers = [&hosts](const Demand& /*asks*/, const Where& way, size_t /*best*/) {
    Offers all;
    for (const Share& share : hosts) {
      const auto place = static_cast<uint32_t>(all.size());
      if (way.allows(*share.host)) all.push_back({share.host, share.tasks, place});
    }
    return all;
  };
  Supply supply{offers, now_ms};
  supply.all_idle = true;
  supply.most_hosts = std::max(count, 1U);
  std::map<const HostSlot*, const GpuChoice*> choices;
  for (const Share& share : hosts) choices.emplace(share.host, share.gpu_choice);
  std::vector<Share> fewer = select_hosts(asks, where, supply).hosts;
  for (Share& share : fewer) share.gpu_choice = choices.at(share.host);
  return fewer;
}

}  // namespace xce::sched
