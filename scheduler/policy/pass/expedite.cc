#include "scheduler/policy/pass/expedite.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <string_view>

#include "scheduler/policy/claims/schedule.h"
#include "scheduler/policy/limits/quotas.h"
#include "scheduler/policy/pass/sieve.h"

namespace xce::sched {
namespace {

// Of a replacement in a rack in which the job has lost a host, and in any other.
constexpr int64_t kCostNear = 1;
constexpr int64_t kCostElsewhere = 2;

// The hosts of the last attempt, in the order of its ranks. Only racks make use of them.
std::vector<std::string> last_hosts_of(const Expedited& expedited, const Where& where) {
  if (where.network() == nullptr) return {};
  return HostNames::parse(expedited.last_hosts).value_or(HostNames()).expand(expedited.host_count);
}

// Sets the costs, given the last attempt's number of hosts in each rack. A rack in which the job has
// lost hosts must replace as many as it can, so that many of its offers count as kept.
void price_replacements(const std::map<uint32_t, int64_t>& hosts_by_rack,
                        std::vector<Offer>* offers) {
  std::map<uint32_t, int64_t> lost_by_rack = hosts_by_rack;
  for (const Offer& offer : *offers)
    if (offer.kept) --lost_by_rack[offer.host->rack];
  std::map<uint32_t, int64_t> unreplaced = lost_by_rack;
  for (Offer& offer : *offers) {
    if (offer.kept) continue;
    offer.cost = lost_by_rack[offer.host->rack] > 0 ? kCostNear : kCostElsewhere;
    offer.kept = unreplaced[offer.host->rack]-- > 0;
  }
}

// What is free now. Only replacements have a cost.
Supply supply_for(const View& view, const Expedited& expedited,
                  const std::vector<std::string>& last_hosts, const RoomPermits& permits) {
  const Permits is_free = [&permits](const HostSlot& host, const Need& need) {
    return permits(host, need, {});
  };
  const auto offer_of = [&expedited, is_free](const HostSlot& host, const Demand& asks) {
    Offer offer = offer_now(host, asks, is_free);
    offer.kept = offer.tasks > 0 && expedited.kept_hosts.contains(host.name);
    return offer;
  };
  std::map<uint32_t, int64_t> hosts_by_rack;
  for (const std::string& name : last_hosts) {
    const auto host = view.hosts().hosts().find(name);
    if (host != view.hosts().hosts().end()) ++hosts_by_rack[host->second.rack];
  }
  Supply supply = each_host(view.hosts(), view.now_ms(), offer_of);
  supply.offers = [free = supply.offers, hosts_by_rack](const Demand& asks, const Where& where,
                                                        size_t /*best*/) {
    std::vector<Offer> offers = free(asks, where, 0);
    const bool is_vacancy = asks.need.cpus == 0;  // an idle rack has no price of its own
    if (!is_vacancy) price_replacements(hosts_by_rack, &offers);
    return offers;
  };
  return supply;
}

// Gives the hosts of the last attempt their old ranks, and the replacements those that are left.
// Returns `shares` as they are if that would tear a segment apart.
std::vector<Share> in_old_ranks(std::vector<Share> shares,
                                const std::vector<std::string>& last_hosts, uint32_t segment) {
  if (shares.size() != last_hosts.size()) return shares;
  std::map<std::string_view, size_t> old_ranks;
  for (size_t rank = 0; rank < last_hosts.size(); ++rank) old_ranks[last_hosts[rank]] = rank;
  std::vector<Share> ranked(shares.size());
  std::vector<Share> others;
  for (const Share& share : shares) {
    const auto old = old_ranks.find(share.host->name);
    (old == old_ranks.end() ? others.emplace_back() : ranked[old->second]) = share;
  }
  const size_t run = std::clamp<size_t>(segment, 1, shares.size());
  // Segments that still have a host are completed first, from their own rack.
  for (const bool completing : {true, false}) {
    for (size_t first = 0; first < ranked.size(); first += run) {
      const auto begin = ranked.begin() + static_cast<std::ptrdiff_t>(first);
      const auto end = begin + static_cast<std::ptrdiff_t>(run);
      const auto old = std::find_if(begin, end, [](const Share& s) { return s.host != nullptr; });
      if ((old != end) != completing) continue;
      const uint32_t rack = (completing ? *old : others.front()).host->rack;
      const auto in_rack = [rack](const Share& share) { return share.host->rack == rack; };
      for (auto share = begin; share != end; ++share) {
        if (share->host == nullptr) {
          const auto other = std::find_if(others.begin(), others.end(), in_rack);
          if (other == others.end()) return shares;
          *share = *other;
          others.erase(other);
        }
        if (!in_rack(*share)) return shares;
      }
    }
  }
  return ranked;
}

// Its healthy hosts, and the replacements that are free already.
Selection hosts_to_keep(const View& view, const ClassKey& key, std::vector<Offer> offers,
                        const Expedited& expedited) {
  std::stable_sort(offers.begin(), offers.end(),
                   [](const Offer& a, const Offer& b) { return a.cost < b.cost; });
  offers.resize(std::min<size_t>(offers.size(), expedited.host_count));
  // Under rack rules, a host in some other rack may never be of use.
  const bool bound = view.where(key).binds_racks(key);
  while (bound && !offers.empty() && offers.back().cost == kCostElsewhere) offers.pop_back();
  Selection kept;
  for (const Offer& offer : offers) kept.hosts.push_back({offer.host, offer.tasks});
  return kept;
}

}  // namespace

std::vector<JobId> ready_expedited(const View& view) {
  std::vector<JobId> ids;
  for (const auto& [id, expedited] : view.expedited()) {
    if (view.find(id)->place == Place::kReady) ids.push_back(id);
  }
  return ids;
}

bool still_keeps_hosts(const View& view, JobId id) {
  const JobRecord& job = *view.find(id);
  return job.place == Place::kReady && !limit_of(view, job.key) &&
         view.now_ms() - view.expedited().at(id).since_ms < kKeepHostsMs;
}

void restart_expedited(PassState* state, JobId id) {
  const View& view = state->view;
  const ClassKey& waiting = view.find(id)->key;
  // Without free room there is nothing to start or to keep.
  if (limit_of(view, waiting) || lacks_free_room(view.hosts(), waiting)) return;
  const Candidate job = state->out_of_turn(id, waiting);
  const ClassKey& key = *job.key;
  const Expedited& expedited = view.expedited().at(id);
  const Where anywhere = state->schedule.where_of(job);
  const std::vector<std::string> last_hosts = last_hosts_of(expedited, anywhere);
  std::vector<Offer> too_few;
  const auto select = [&](const Where& where, const RoomPermits& permits) {
    const Supply supply = supply_for(view, expedited, last_hosts, permits);
    Selection found = select_hosts(key, where, supply);
    if (found.hosts.empty()) too_few = supply.offers(key, where, 0);
    state->schedule.work() += view.hosts().hosts().size();
    return found;
  };
  Fit fit = fit_on_joined_hosts(view, anywhere, [&](const Where& where) {
    return state->schedule.fit(job, where, {select, std::nullopt, state->now_ms});
  });
  if (view.awaited_host(fit.selection.hosts) != nullptr) fit = {{}, {Refusal::kHosts}};
  if (!fit.refusal) {
    std::vector<Share>& hosts = fit.selection.hosts;
    hosts = in_old_ranks(std::move(hosts), last_hosts, key.racks.segment);
    return state->start(job, fit.selection);
  }
  const bool lacks_hosts =
      fit.refusal.rule == Refusal::kHosts || fit.refusal.rule == Refusal::kKeptHosts;
  if (!lacks_hosts || !still_keeps_hosts(view, id)) return;
  const Selection kept = hosts_to_keep(view, key, std::move(too_few), expedited);
  if (kept.hosts.empty()) return;
  state->schedule.claim(Claim::kRestart, job, {kept, {}, state->now_ms, state->now_ms});
}

}  // namespace xce::sched
