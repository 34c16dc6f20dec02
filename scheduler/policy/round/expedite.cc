#include "scheduler/policy/round/expedite.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <string_view>

#include "scheduler/policy/round/quotas.h"
#include "scheduler/policy/round/schedule.h"
#include "scheduler/policy/round/sieve.h"

namespace xce::sched {
namespace {

// The next round continues with the other jobs.
constexpr size_t kMaxStartsPerRound = 64;

// Of a replacement in a rack in which the job has lost a host, and in any other.
constexpr int64_t kCostNear = 1;
constexpr int64_t kCostElsewhere = 2;

std::vector<const JobRecord*> ready_expedited(const View& view) {
  std::vector<const JobRecord*> jobs;
  for (const auto& [id, expedited] : view.expedited()) {
    const JobRecord* const job = view.find(id);
    if (job->place == Place::kReady && !limit_of(view, job->key)) jobs.push_back(job);
  }
  return jobs;
}

bool still_keeps(const Expedited& expedited, int64_t now_ms) {
  return now_ms - expedited.since_ms < kKeepHostsMs;
}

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

}  // namespace

std::vector<const JobRecord*> jobs_keeping_hosts(const View& view, int64_t now_ms) {
  std::vector<const JobRecord*> jobs;
  for (const JobRecord* const job : ready_expedited(view))
    if (still_keeps(view.expedited().at(job->id), now_ms)) jobs.push_back(job);
  return jobs;
}

ExpeditedStarts::ExpeditedStarts(View* view, int64_t now_ms, bool starts)
    : view_(*view), now_ms_(now_ms), starts_(starts) {
  for (const JobRecord* const job : ready_expedited(view_)) {
    has_more_ = dispatches_.size() == kMaxStartsPerRound;
    if (has_more_) return;
    // Without free room there is nothing to start or to keep.
    if (limit_of(view_, job->key) || lacks_free_room(view_.hosts(), job->key)) continue;
    place(*job, view_.expedited().at(job->id));
  }
}

ExpeditedStarts::~ExpeditedStarts() {
  for (const auto& [host, job] : holds_) view_.release_kept(host, job);
}

void ExpeditedStarts::place(const JobRecord& job, const Expedited& expedited) {
  const ClassKey key = job.key;
  const Candidate candidate{job.id, &key};
  const RoundLimits limits;
  SweepPart sweep(view_, limits, nullptr);
  Schedule schedule(view_, now_ms_, limits, &sweep, {});  // nothing is set aside before such a job
  const Where anywhere = schedule.where_of(candidate);
  const std::vector<std::string> last_hosts = last_hosts_of(expedited, anywhere);
  std::vector<Offer> too_few;
  const auto select = [&](const Where& where, const RoomPermits& permits) {
    const Supply supply = supply_for(view_, expedited, last_hosts, permits);
    Selection found = select_hosts(key, where, supply);
    if (found.hosts.empty()) too_few = supply.offers(key, where, 0);
    return found;
  };
  Fit fit = fit_on_joined_hosts(view_, anywhere, [&](const Where& where) {
    return schedule.fit(candidate, where, {select, std::nullopt, now_ms_});
  });
  if (view_.awaited_host(fit.selection.hosts) != nullptr) fit = {{}, {Refusal::kHosts}};
  if (fit.refusal.rule == Refusal::kHosts && still_keeps(expedited, now_ms_))
    keep(job, std::move(too_few), expedited);
  if (!starts_ || fit.refusal) return;
  std::vector<Share> shares = std::move(fit.selection.hosts);
  shares = in_old_ranks(std::move(shares), last_hosts, key.racks.segment);
  const JobId id = job.id;
  std::vector<Alloc> allocs;
  allocs.reserve(shares.size());
  for (const Share& share : shares)
    allocs.push_back(HostPool::alloc_of(key.of(share), *share.host));
  view_.start_locally(id, std::move(allocs), now_ms_);
  dispatches_.push_back(*view_.find(id)->planned);
}

// Holds its healthy hosts, and the replacements that are free already. For planning, the holds end
// at once.
void ExpeditedStarts::keep(const JobRecord& job, std::vector<Offer> offers,
                           const Expedited& expedited) {
  const ClassKey& key = job.key;
  std::stable_sort(offers.begin(), offers.end(),
                   [](const Offer& a, const Offer& b) { return a.cost < b.cost; });
  offers.resize(std::min<size_t>(offers.size(), expedited.host_count));
  // Under rack rules, a host in some other rack may never be of use.
  const bool bound = view_.where(key).binds_racks(key);
  while (bound && !offers.empty() && offers.back().cost == kCostElsewhere) offers.pop_back();
  for (const Offer& offer : offers) {
    const Need need = key.of(offer.tasks);
    holds_.emplace_back(offer.host->name, job.id);
    view_.hold_kept(job.id, Hold{HostPool::alloc_of(need, *offer.host), now_ms_ + 1, need.exclusive,
                                 need.owner});
  }
}

}  // namespace xce::sched
