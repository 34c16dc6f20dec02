#include "scheduler/policy/preempt/victim_search.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "scheduler/policy/claims/freed_cards.h"
#include "scheduler/policy/hosts/unreserved_cpus.h"

namespace xce::sched {
namespace {

constexpr size_t kMostTriesPerHost = 32, kMostTries = 256;
constexpr size_t kMostVictimsToSpare = 16;

}  // namespace

bool VictimSearch::Spared::spares(const JobRecord& job) const {
  return jobs.count(job.id) != 0 ||
         ((all || accounts.count(job.key.account) != 0) && except.count(job.id) == 0);
}

bool VictimSearch::may_preempt(const JobRecord& victim) {
  const ClassKey& key = victim.key;
  const auto has_right = [&] {
    return context_.rights.right_of(job_, key) != PreemptionRights::kNone &&
           context_.guarantees.protected_among({&victim}, *job_.key, /*is_part=*/true).empty();
  };
  const auto is_typed = [](const Gres& gres) { return gres.name.find(':') != std::string::npos; };
  if (key.parts() != 0 || victim.preemptions == kManyPreemptions ||
      std::any_of(key.need.gres.begin(), key.need.gres.end(), is_typed)) {
    if (!has_right()) return false;
  } else {
    const auto [right, is_new] =
        rights_.try_emplace({key.queue, key.qos, key.account, uses_gpus(key.need)});
    if (is_new) right->second = has_right();
    if (!right->second) return false;
  }
  if (too_long_ms_ != kNever && time_to_leave_ms(context_.view.rules(), key) >= too_long_ms_) {
    return false;
  }
  const int64_t from_ms = preemptible_ms(context_.view, victim);
  if (from_ms > time_ms_) protected_until_ms_.insert(from_ms);
  return from_ms <= time_ms_;
}

Loss VictimSearch::loss_of(const JobRecord& victim) const {
  return sched::loss_of(context_.view, context_.guarantees, victim, time_ms_, job_.key->nodes);
}

Room::LossOf VictimSearch::losses(const Spared& spared) {
  return [this, &spared](const JobRecord& victim) -> std::optional<Loss> {
    if (spared.spares(victim) || !may_preempt(victim)) return std::nullopt;
    const Loss loss = loss_of(victim);
    const Level level(loss.queue_priority, loss.harm);
    lowest_level_ = std::min(lowest_level_, level);
    return spared.from_level && level >= *spared.from_level ? std::nullopt : std::optional(loss);
  };
}

VictimSearch::Level VictimSearch::highest_level(const Victims& victims) const {
  Level highest(INT32_MIN, 0);
  for (const JobRecord* const job : victims.jobs) {
    const Loss loss = loss_of(*job);
    highest = std::max(highest, Level(loss.queue_priority, loss.harm));
  }
  return highest;
}

template <typename Attempt>
std::optional<Victims> VictimSearch::without_protected(const Spared& spared, bool of_one_host,
                                                       const Attempt& attempt) {
  const auto protected_among = [&](const std::vector<const JobRecord*>& jobs) {
    return context_.guarantees.protected_among(jobs, *job_.key, of_one_host);
  };
  const size_t most_tries = of_one_host ? kMostTriesPerHost : kMostTries;
  std::vector<Spared> open = {spared};
  std::set<Spared> seen;
  for (size_t tries = 0; !open.empty() && tries < most_tries; ++tries) {
    if (tries > 1 && offers_ > most_offers_) break;
    const Spared tried = std::move(open.back());
    open.pop_back();
    std::optional<Victims> found = attempt(tried);
    if (!found) continue;
    const std::vector<const JobRecord*> too_many = protected_among(found->jobs);
    if (too_many.empty()) return found;
    // On a large cluster it is quickest to keep what the account can give, and spare its other jobs.
    Spared rest = tried;
    std::vector<const JobRecord*> kept;
    for (const JobRecord* const job : too_many) {
      Spared one = tried;
      one.jobs.insert(job->id);
      if (seen.insert(one).second) open.push_back(std::move(one));
      rest.accounts.insert(job->key.account);
      kept.push_back(job);
      if (protected_among(kept).empty()) {
        rest.except.insert(job->id);
      } else {
        kept.pop_back();
        rest.jobs.insert(job->id);
      }
    }
    if (seen.insert(rest).second) open.push_back(std::move(rest));
  }
  return std::nullopt;
}

std::optional<Victims> VictimSearch::on_host(const Room& room, const Need& need,
                                             const Spared& spared) {
  const auto attempt = [&](const Spared& tried) -> std::optional<Victims> {
    std::optional<Room::Eviction> eviction = room.make_room(need, losses(tried));
    if (!eviction) return std::nullopt;
    return Victims{{}, std::move(eviction->victims), eviction->lost_work};
  };
  return without_protected(spared, /*of_one_host=*/true, attempt);
}

// From the highest bits to the lowest:
// - The highest queue of a victim, which could otherwise preempt a lower one in turn.
// - The greatest harm to a victim.
// - Whether a job that a guarantee will protect gets a host that could still be emptied. Scattered
//   over many hosts, such jobs would block the large jobs of other guarantees.
// - The lost work per task.
int64_t VictimSearch::cost_of(const HostSlot& host, const Victims& victims, uint32_t tasks) {
  constexpr int64_t kScatters = int64_t{1} << 50, kHarm = 2 * kScatters, kQueue = 4 * kHarm;
  constexpr int64_t kMostRank = 1000;
  if (victims.jobs.empty()) return 0;
  const auto [priority, harm] = highest_level(victims);
  const auto [rank, is_new] = queue_ranks_.try_emplace(priority);
  if (is_new) {
    for (const auto& [id, record] : context_.view.queues())
      rank->second += record.queue.priority < priority ? 1 : 0;
  }
  const auto stays = [this](const auto& entry) {
    const Hold& hold = entry.second;
    return hold.job != nullptr && !is_gone_by(hold, time_ms_) && !may_preempt(*hold.job);
  };
  const bool scatters = job_.entitlement.account != 0 && !context_.claims.has_firm_claim_on(host) &&
                        std::none_of(host.holds.begin(), host.holds.end(), stays);
  return std::min(rank->second, kMostRank) * kQueue + harm * kHarm + (scatters ? kScatters : 0) +
         std::min((victims.lost_work + tasks - 1) / tasks, kScatters - 1);
}

Offer VictimSearch::offer_of(const HostSlot& host, const Demand& asks, const Spared& spared,
                             const RoomPermits& permits) {
  const bool gives_way = std::any_of(host.holds.begin(), host.holds.end(), [&](const auto& entry) {
    const Hold& hold = entry.second;
    return entry.first == job_.id || is_gone_by(hold, time_ms_) ||
           (hold.job != nullptr && !spared.spares(*hold.job) && may_preempt(*hold.job));
  });
  if (gives_way ? context_.rights.gains_gpus_by_guarantee(job_, host, time_ms_)
                : !host.fits_now(asks.need)) {
    return {};
  }
  offers_ += gives_way ? 1 : 0;
  if (UnreservedCpus(host, asks.need.owner, time_ms_, until_ms_)
          .excluder(asks.need.owner, host.total.cpus) != nullptr) {
    has_met_reserved_cpus_ = true;
  }
  const Room room(host, context_.claims, job_.id, time_ms_, until_ms_);
  const Shape* const shape = asks.shape();
  if (shape == nullptr) {
    const std::optional<Victims> found = on_host(room, asks.need, spared);
    if (!found || !permits(host, asks.need, found->jobs)) return {};
    return {&host, asks.need.tasks, 0, cost_of(host, *found, 1)};
  }
  // The price is the loss per task, if the host takes as many as the job can give it.
  const uint32_t tasks = largest(room.tasks(asks, losses(spared)), [&](uint32_t count) {
    const std::optional<Victims> found = on_host(room, asks.of(count), spared);
    return found && permits(host, asks.of(count), found->jobs);
  });
  if (tasks == 0) return {};
  const uint32_t most = shape->tasks >= shape->nodes ? shape->tasks - shape->nodes + 1 : 1;
  const uint32_t likely = std::min(tasks, most);
  const Victims victims = on_host(room, asks.of(likely), spared).value_or(Victims());
  return {&host, tasks, host.free.cpus, cost_of(host, victims, likely)};
}

std::optional<Victims> VictimSearch::for_demand(const Demand& demand, const Where& where,
                                                const RoomPermits& permits, const Spared& spared) {
  Supply supply =
      each_host(context_.view.hosts(), time_ms_, [&](const HostSlot& host, const Demand& asks) {
        return offer_of(host, asks, spared, permits);
      });
  supply.most_hosts = 1;
  const Allowance* const allowance = where.allowance();
  Where judged = where;
  if (allowance != nullptr && where.has_mixed_gpus()) {
    // What the job counts against its limits depends on the cards of its victims.
    Allowance by_cards = *allowance;
    by_cards.covers = [&](const std::vector<Share>& hosts) {
      const std::optional<Victims> found = on_selection({hosts}, permits, spared);
      return found && allowance->covers(found->hosts.hosts);
    };
    judged = where.with_allowance(std::make_shared<const Allowance>(std::move(by_cards)));
  }
  Selection hosts = select_hosts(demand, judged, supply);
  if (hosts.hosts.empty()) return std::nullopt;
  return on_selection(std::move(hosts), permits, spared);
}

bool VictimSearch::is_covered(const Where& where, const Victims& found) const {
  const View& view = context_.view;
  const ClassKey& key = *job_.key;
  const std::vector<Share>& hosts = found.hosts.hosts;
  if (where.allowance() != nullptr && !where.allowance()->covers(hosts)) return false;
  const auto has_choice = [](const Share& share) { return share.gpu_choice != nullptr; };
  if (std::any_of(hosts.begin(), hosts.end(), has_choice) &&
      limit_for(view, key, use_on(view, key, hosts), context_.used))
    return false;
  return are_freed_cards_covered(
      view, key, hosts, {context_.claims, job_.id, time_ms_, until_ms_, found.jobs}, context_.used);
}

std::optional<Victims> VictimSearch::on_selection(Selection hosts, const RoomPermits& permits,
                                                  const Spared& spared) {
  const ClassKey& key = *job_.key;
  Victims found{std::move(hosts)};
  const FreedRoom freed{context_.claims, job_.id, time_ms_, until_ms_, found.jobs};
  const auto make_room = [&](const HostSlot& host, const Need& need) {
    const std::optional<Victims> more = on_host(freed.on(host), need, spared);
    if (more) found.jobs.insert(found.jobs.end(), more->jobs.begin(), more->jobs.end());
    // Fewer tasks than were offered may have other victims.
    return more && (key.shape() == nullptr || permits(host, need, found.jobs));
  };
  for (const HostSlot* const host : found.hosts.vacated)
    if (!make_room(*host, key.vacancy())) return std::nullopt;
  for (const Share& share : found.hosts.hosts)
    if (!make_room(*share.host, key.of(share))) return std::nullopt;
  std::sort(found.jobs.begin(), found.jobs.end(),
            [](const JobRecord* a, const JobRecord* b) { return a->id < b->id; });
  choose_freed_cards(context_.view, key, freed, &found.hosts.hosts);
  return found;
}

std::optional<Victims> VictimSearch::with_cheapest_cards(const Where& where,
                                                         const RoomPermits& permits,
                                                         const Spared& spared) {
  const ClassKey& key = *job_.key;
  const auto cost = [](const Victims& some) {
    return std::pair(some.hosts.cost, some.jobs.size());
  };
  std::optional<Victims> best;
  for (const GpuChoice* const choice : where.gpu_choices(key)) {
    if (best && offers_ > most_offers_) break;
    std::optional<Victims> found = for_demand(key.with_gpu_choice(*choice),
                                              where.with_gpu_choice(key, choice), permits, spared);
    if (found && (!best || cost(*found) < cost(*best)) && is_covered(where, *found)) {
      best = std::move(found);
    }
  }
  return best;
}

std::optional<Victims> VictimSearch::on_hosts(const Where& where, const RoomPermits& permits,
                                              const Spared& spared) {
  const ClassKey& key = *job_.key;
  std::optional<Victims> found = for_demand(key, where, permits, spared);
  if (!found || is_covered(where, *found)) return found;
  if (!where.has_mixed_gpus()) return std::nullopt;
  const auto is_mixed = [](const Share& share) { return share.host->has_mixed_gpus(); };
  const bool has_other_cards =
      std::any_of(found->hosts.hosts.begin(), found->hosts.hosts.end(), is_mixed);
  const std::vector<const JobRecord*> cheapest = found->jobs;
  found = with_cheapest_cards(where, permits, spared);
  if (found) return found;
  const auto has_one_type = [](const HostSlot& host) { return !host.has_mixed_gpus(); };
  found = for_demand(key, where.only(has_one_type), permits, spared);
  if (found && !is_covered(where, *found)) found.reset();
  if (!has_other_cards) return found;
  // With other victims, each host may give a mix of its own that the limits cover.
  for (size_t i = 0; !found && i < cheapest.size() && offers_ <= most_offers_; ++i) {
    Spared more = spared;
    more.jobs.insert(cheapest[i]->id);
    found = on_hosts(where, permits, more);
  }
  return found;
}

std::optional<Victims> VictimSearch::with_only(const Where& where, const RoomPermits& permits,
                                               std::set<JobId> victims) {
  Spared others;
  others.all = true;
  others.except = std::move(victims);
  return on_hosts(where, permits, others);
}

// Uses all free room, and the shortest sufficient part of the victims, host by host.
Victims VictimSearch::with_fewest(const Where& where, const RoomPermits& permits, Victims found) {
  std::map<std::string_view, size_t> ranks;
  for (const Share& share : found.hosts.hosts) ranks.emplace(share.host->name, ranks.size());
  std::vector<std::tuple<int32_t, int64_t, size_t, int64_t, JobId>> order;
  for (const JobRecord* const job : found.jobs) {
    size_t first = ranks.size();
    for (const Alloc& alloc : job->held())
      if (const auto rank = ranks.find(alloc.host); rank != ranks.end())
        first = std::min(first, rank->second);
    const Loss loss = loss_of(*job);
    order.emplace_back(loss.queue_priority, loss.harm, first, loss.work, job->id);
  }
  std::sort(order.begin(), order.end());
  const auto can_spare = [&](uint32_t count) {
    std::set<JobId> victims;
    for (size_t i = 0; i + count < order.size(); ++i) victims.insert(std::get<4>(order[i]));
    std::optional<Victims> fewer = with_only(where, permits, std::move(victims));
    if (!fewer) return false;
    found = *std::move(fewer);
    return true;
  };
  // The last call that succeeds spares the most.
  if (can_spare(1))
    largest(static_cast<uint32_t>(order.size()) - 2,
            [&](uint32_t more) { return can_spare(1 + more); });
  return found;
}

// Each host has only victims that it needs, but a victim may also make room on other hosts, and
// other hosts may need none. Other cards may need fewer victims, too.
Victims VictimSearch::without_needless(const Where& where, const RoomPermits& permits,
                                       Victims found) {
  const auto is_wide = [](const JobRecord* job) { return job->footprint().size() > 1; };
  const bool prefers_racks = where.network() != nullptr && found.hosts.hosts.size() > 1;
  if (found.jobs.size() < 2 ||
      (job_.key->has_equal_shares() && !prefers_racks && !where.binds_racks(*job_.key) &&
       !where.has_mixed_gpus() && std::none_of(found.jobs.begin(), found.jobs.end(), is_wide)))
    return found;
  if (found.jobs.size() > kMostVictimsToSpare)
    found = with_fewest(where, permits, std::move(found));
  if (found.jobs.size() > kMostVictimsToSpare) return found;
  for (const JobRecord* const needless : std::vector(found.jobs)) {
    std::set<JobId> others;
    for (const JobRecord* const job : found.jobs) others.insert(job->id);
    if (others.erase(needless->id) == 0) continue;
    if (std::optional<Victims> fewer = with_only(where, permits, std::move(others)))
      found = *std::move(fewer);
  }
  return found;
}

std::optional<Victims> VictimSearch::run(const Where& where, const RoomPermits& permits) {
  // Fewer victims can leave more of a guarantee in use, so protection is judged last.
  const auto attempt = [&](const Spared& spared) {
    std::optional<Victims> found = on_hosts(where, permits, spared);
    if (found) found = without_needless(where, permits, *std::move(found));
    return found;
  };
  // For equal shares, a host without victims is the cheapest anyway.
  if (!job_.key->has_equal_shares()) {
    if (std::optional<Victims> found = with_only(where, permits, {})) return found;
  }
  std::optional<Victims> found = without_protected({}, /*of_one_host=*/false, attempt);
  if (!found) return found;
  // A host is priced for all the tasks that it could take, and limits outrank that price. Fewer
  // tasks or other hosts may need only cheaper victims.
  const bool is_priced_exactly = job_.key->has_equal_shares() && where.allowance() == nullptr;
  while (!is_priced_exactly && highest_level(*found) > lowest_level_) {
    Spared higher;
    higher.from_level = highest_level(*found);
    std::optional<Victims> lower = without_protected(higher, /*of_one_host=*/false, attempt);
    if (!lower) break;
    found = std::move(lower);
  }
  // Fewer racks are not worth more victims. Too many to spare one by one may still be needless.
  if (found->jobs.size() > kMostVictimsToSpare && where.network() != nullptr &&
      !where.binds_racks(*job_.key)) {
    std::optional<Victims> anywhere = run(where.without_racks(), permits);
    if (anywhere && anywhere->jobs.size() < found->jobs.size()) return anywhere;
  }
  return found;
}

}  // namespace xce::sched
