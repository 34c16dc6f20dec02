#include "scheduler/policy/claims/claim_table.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "common/base/check.h"
#include "scheduler/policy/claims/freed_cards.h"
#include "scheduler/policy/hosts/unreserved_cpus.h"

namespace xce::sched {
namespace {

// Between a pass and the time from which the state machine counts its victims' grace periods.
constexpr int64_t kDelayMs = 1000;

using SomeClaims = absl::InlinedVector<const HostClaim*, 4>;

template <typename Map, typename Key>
const typename Map::mapped_type& found_or_empty(const Map& map, const Key& key) {
  static const auto* const kEmpty = new typename Map::mapped_type;
  const auto found = map.find(key);
  return found == map.end() ? *kEmpty : found->second;
}

template <typename Map, typename Key>
void unlist(Map* index, const Key& key, const Claim* claim) {
  ClaimTable::Claims& claims = index->at(key);
  claims.erase(std::find(claims.begin(), claims.end(), claim));
  if (claims.empty()) index->erase(key);
}

// The claims that hold room at the same time as this one, which is among them.
SomeClaims claims_beside(const HostClaim& own, const std::list<HostClaim>& all,
                         const Candidate& job, int64_t time_ms) {
  SomeClaims beside;
  for (const HostClaim& each : all) {
    const Claim& other = *each.claim;
    // A firm claim of a later turn may have used up what a promise had left.
    const bool counts =
        binds(other, job) || (other.is_firm() && !own.claim->is_firm() && other.job != job.id);
    if (&each != &own && !(counts && other.job != own.claim->job && other.from_ms <= time_ms &&
                           time_ms < other.ends_ms)) {
      continue;
    }
    const auto is_same_job = [&](const HostClaim* one) { return one->claim->job == other.job; };
    const auto same =
        each.is_further ? std::find_if(beside.begin(), beside.end(), is_same_job) : beside.end();
    if (same == beside.end()) {
      beside.push_back(&each);
    } else if (each.need.exclusive || each.need.cpus > (*same)->need.cpus) {
      *same = &each;
    }
  }
  return beside;
}

bool leaves_in_time(const Hold& hold, const Claim& claim, int64_t time_ms) {
  const bool has_ended = hold.ends_ms != 0 && hold.ends_ms <= time_ms;
  if (hold.job == nullptr) return has_ended && !claim.is_firm();  // licenses
  // A job that is asked to stop after the victims cannot make up for room that is taken now.
  return has_ended || hold.job->in_epilog ||
         (is_leaving(*hold.job) && hold.ends_ms <= claim.due_ms);
}

bool is_victim(JobId id, const SomeClaims& claims, const Newcomer& newcomer) {
  const auto preempts_it = [id](const HostClaim* each) {
    return std::binary_search(each->claim->victims.begin(), each->claim->victims.end(), id);
  };
  return std::any_of(claims.begin(), claims.end(), preempts_it) ||
         std::any_of(newcomer.victims.begin(), newcomer.victims.end(),
                     [id](const JobRecord* victim) { return victim->id == id; });
}

// The card that a claimed fraction gets at its start, if `need` starts now.
size_t first_card(const HostClaim& own, const HostSlot& host, const Need& need) {
  Amounts free = host.total;
  for (const auto& [id, hold] : host.holds) {
    if (!is_gone_by(hold, own.claim->from_ms)) free.take(hold.alloc);
  }
  free.take(HostPool::alloc_of(need, host));
  return free.card_for(own.need);
}

// Hosts can join an exclusive rack after it was claimed.
void add_rest_of_racks(const HostPool& pool, std::vector<const HostSlot*>* vacated) {
  if (vacated->empty()) return;
  const std::set<const HostSlot*> known(vacated->begin(), vacated->end());
  std::set<uint32_t> racks;
  for (const HostSlot* const host : known) racks.insert(host->rack);
  for (const auto& [name, host] : pool.hosts()) {
    if (host.usable() && racks.count(host.rack) != 0 && known.count(&host) == 0) {
      vacated->push_back(&host);
    }
  }
}

}  // namespace

bool is_gone_by(const Hold& hold, int64_t time_ms) {
  return hold.job != nullptr &&
         ((hold.ends_ms != 0 && hold.ends_ms <= time_ms) || is_leaving(*hold.job));
}

bool is_permitted(const ClassKey& key, const Selection& hosts, const Where& where,
                  const Permits& permits) {
  const auto accepts = [&](const Share& share) {
    const bool is_allowed = key.parts() == 0 ? where.allows(*share.host)
                                             : where.of_part(share.part).allows(*share.host);
    return is_allowed && permits(*share.host, key.of(share));
  };
  return std::all_of(hosts.hosts.begin(), hosts.hosts.end(), accepts) &&
         std::all_of(hosts.vacated.begin(), hosts.vacated.end(),
                     [&](const HostSlot* host) { return permits(*host, key.vacancy()); });
}

bool binds(const Claim& claim, const Candidate& job) {
  // The preemption itself can put an overdue job ahead, by freeing that job's guarantee.
  if (claim.kind == Claim::kLimits && job.room_due_ms != 0) return false;
  if (claim.only_against != 0 && claim.only_against != job.entitlement.account) return false;
  return claim.job != job.id && (claim.is_firm() ? claim.turn <= job.turn : claim.turn < job.turn);
}

Claim make_claim(const View& view, Claim::Kind kind, const Candidate& job, const Proposal& way) {
  const ClassKey& key = *job.key;
  Claim claim{job.id, key.queue, kind, job.turn, job.entitlement, way.time_ms, way.start_ms};
  claim.until_ms = later(way.start_ms, view.duration_ms(key));
  claim.ends_ms = later(way.start_ms, held_ms(key.need, view.duration_ms(key)));
  if (!claim.is_firm()) {
    claim.due_ms = way.start_ms;
  } else if (job.room_due_ms != 0) {
    claim.due_ms = std::max(job.room_due_ms, view.now_ms()) + kDelayMs;
  }
  claim.hosts.reserve(way.hosts.hosts.size());
  for (const Share& share : way.hosts.hosts) {
    Claim::Host& host = claim.hosts.emplace_back(Claim::Host{share.host->name, share.tasks});
    if (share.gpu_choice != nullptr) host.cards = *share.gpu_choice;
  }
  for (const HostSlot* const host : way.hosts.vacated) claim.vacated.push_back(host->name);
  for (const JobRecord* const victim : way.victims) claim.victims.push_back(victim->id);
  std::sort(claim.victims.begin(), claim.victims.end());
  return claim;
}

const ClassKey* key_of(const View& view, const Claim& claim) {
  const JobRecord* const job = view.find(claim.job);
  if (job == nullptr || job->place != Place::kReady) return nullptr;
  const ClassKey* found = nullptr;
  job->each_key([&](const ClassKey& key) {
    if (key.queue == claim.queue) found = &key;
  });
  return found;
}

Selection hosts_of(const View& view, const ClassKey& key, const Claim& claim) {
  const auto usable = [&hosts = view.hosts().hosts()](const std::string& name) {
    const auto host = hosts.find(name);
    return host != hosts.end() && host->second.usable() ? &host->second : nullptr;
  };
  Selection found;
  for (const Claim::Host& each : claim.hosts) {
    Share share{usable(each.name), each.tasks, key.part_of_rank(found.hosts.size())};
    if (share.host == nullptr) return {};
    const Need need = key.of(share);  // the job may have been changed
    if (each.cards && accepts_any_gpu(need) && each.cards->suits(gpus_in(need.gres))) {
      share.gpu_choice = view.hosts().gpu_choices().keep(*each.cards);
    }
    found.hosts.push_back(share);
  }
  for (const std::string& name : claim.vacated) {
    if (found.vacated.emplace_back(usable(name)) == nullptr) return {};
  }
  add_rest_of_racks(view.hosts(), &found.vacated);
  return found;
}

void ClaimTable::check_invariants(const Claim& claim) const {
  // Nothing would ever take back the claim of a job that does not wait.
  XCE_CHECK(key_of(view_, claim) != nullptr);
  XCE_CHECK(claim.from_ms <= claim.start_ms && claim.start_ms <= claim.until_ms &&
            claim.until_ms <= claim.ends_ms);
  XCE_CHECK(claim.holders.empty() || claim.use != nullptr);
  for (const Claim* const other : of(claim.job)) {
    // The job would preempt twice, and count twice against its guarantees.
    XCE_CHECK(!claim.is_complete() || !other->is_complete());
    // It would keep hosts idle in a queue in which it will not start.
    XCE_CHECK(claim.is_firm() || other->is_firm() || other->queue == claim.queue);
  }
  for (const JobId id : claim.victims) XCE_CHECK(view_.find(id)->place == Place::kHolding);
}

void ClaimTable::add_hosts(Entry* entry, const ClassKey& key, const Proposal& way) {
  const Claim& claim = entry->claim;
  const bool by_type = !key.need.gres.empty() && has_limits_by_type(view_, key);
  const bool is_further = has(claim.job);
  const auto add_on = [&](const HostSlot& host, Need need) {
    const FreedRoom freed{*this, claim.job, way.time_ms, claim.until_ms, way.victims};
    if (const auto cards = by_type ? freed_cards(freed, host, need) : std::nullopt) {
      need.gres = normal_gres(*cards);
    }
    std::list<HostClaim>& all = by_host_[&host];
    XCE_CHECK(all.empty() || all.back().claim != &claim);  // it would count twice on the host
    all.push_back({&claim, std::move(need), is_further});
    entry->hosts.push_back(&host);
  };
  for (const HostSlot* const host : way.hosts.vacated) add_on(*host, key.vacancy());
  for (const Share& share : way.hosts.hosts) {
    if (!way.hosts.vacated.empty()) break;
    add_on(*share.host, claim.is_dated() ? key.of(share) : key.vacancy());
  }
  const bool has_licenses =
      claim.kind == Claim::kLicenses || (claim.is_dated() && claim.kind != Claim::kRestart);
  if (has_licenses && key.licenses() != nullptr) add_on(view_.hosts().licenses(), *key.licenses());
}

uint64_t& ClaimTable::sum_of(const Guarantee& guarantee, const Claim& claim) {
  Guaranteed& sums = by_guarantee_[guarantee];
  return claim.from_ms > now_ms_ ? sums.later_ppm : sums.now_ppm;
}

void ClaimTable::add(Claim claim, const ClassKey& key, const Proposal& way) {
  check_invariants(claim);
  const JobId id = claim.job;
  Entry& entry = entries_.emplace(id, Entry{std::move(claim)})->second;
  const Claim& added = entry.claim;
  add_hosts(&entry, key, way);
  by_job_[id].push_back(&added);
  by_kind_[added.kind].push_back(&added);
  for (const Holder& holder : added.holders) by_holder_[holder].push_back(&added);
  if (added.guaranteed_ppm == 0) return;
  view_.rules().accounts().each_up({0, key.account}, [&](const Member& who, const Association*) {
    if (!view_.rules().has_guarantee(who.account)) return;
    entry.guarantees.push_back(guarantee_for(view_.rules(), who.account, key));
    sum_of(entry.guarantees.back(), added) += added.guaranteed_ppm;
  });
}

void ClaimTable::remove(JobId id, const std::function<bool(const Claim&)>& is_removed) {
  for (auto it = entries_.lower_bound(id); it != entries_.end() && it->first == id;) {
    const Entry& entry = it->second;
    const Claim* const claim = &entry.claim;
    if (!is_removed(*claim)) {
      ++it;
      continue;
    }
    for (const HostSlot* const host : entry.hosts) {
      by_host_[host].remove_if([claim](const HostClaim& each) { return each.claim == claim; });
    }
    for (const Holder& holder : claim->holders) unlist(&by_holder_, holder, claim);
    for (const Guarantee& each : entry.guarantees) sum_of(each, *claim) -= claim->guaranteed_ppm;
    unlist(&by_kind_, claim->kind, claim);
    unlist(&by_job_, id, claim);
    it = entries_.erase(it);
  }
}

const ClaimTable::Claims& ClaimTable::of(JobId id) const { return found_or_empty(by_job_, id); }

const ClaimTable::Claims& ClaimTable::of_kind(Claim::Kind kind) const {
  return found_or_empty(by_kind_, kind);
}

const ClaimTable::Claims& ClaimTable::under(const Holder& holder) const {
  return found_or_empty(by_holder_, holder);
}

const std::list<HostClaim>& ClaimTable::on(const HostSlot& host) const {
  static const auto* const kNone = new std::list<HostClaim>;
  const auto found = by_host_.find(&host);
  return found == by_host_.end() ? *kNone : found->second;
}

ClaimTable::Guaranteed ClaimTable::guaranteed(const Guarantee& guarantee) const {
  return found_or_empty(by_guarantee_, guarantee);
}

bool ClaimTable::has(JobId id, Claim::Kind kind) const {
  const Claims& all = of(id);
  return std::any_of(all.begin(), all.end(), [kind](const Claim* c) { return c->kind == kind; });
}

bool ClaimTable::has_firm_claim_on(const HostSlot& host) const {
  const std::list<HostClaim>& all = on(host);
  return std::any_of(all.begin(), all.end(), [](const HostClaim& c) { return c.claim->is_firm(); });
}

const Claim* ClaimTable::complete_claim_of(JobId id) const {
  const Claims& all = of(id);
  const auto found = std::find_if(all.begin(), all.end(), std::mem_fn(&Claim::is_complete));
  return found == all.end() ? nullptr : *found;
}

Future ClaimTable::future_for(const Candidate& job) const {
  Future future{view_.hosts(), now_ms_};
  for (const auto& [id, entry] : entries_) {
    for (const HostSlot* const host : entry.hosts) {
      if (future.claimed.count(host) != 0) continue;
      for (const HostClaim& each : on(*host)) {
        const Claim& claim = *each.claim;
        if (!binds(claim, job) || claim.ends_ms <= now_ms_) continue;
        future.claimed.try_emplace(host, *host, now_ms_)
            .first->second.reserve(each.need, std::max(claim.from_ms, now_ms_), claim.ends_ms);
      }
    }
  }
  return future;
}

bool ClaimTable::still_fits(const HostClaim& own, const HostSlot& host, const Need& need,
                            const Newcomer& newcomer) const {
  if (own.need.exclusive || need.exclusive) return false;
  const Claim& claim = *own.claim;
  const int64_t time_ms = std::max({claim.from_ms, newcomer.from_ms, now_ms_});
  const SomeClaims beside = claims_beside(own, on(host), newcomer.job, time_ms);
  Amounts free = host.total;
  UnreservedCpus unreserved(host, own.need.owner, time_ms, claim.until_ms);
  for (const auto& [id, hold] : host.holds) {
    if (leaves_in_time(hold, claim, time_ms) || is_victim(id, beside, newcomer)) continue;
    free.take(hold.alloc);
    unreserved.take(hold.owner, hold.alloc.cpus);
  }
  // Only a start on free room has its cards already.
  const bool has_cards = newcomer.takes_free_room && !host.name.empty();
  if (has_cards) free.take(HostPool::alloc_of(need, host));
  for (const HostClaim* const each : beside) {
    if (!has_room(each->need, free, host.total, false)) return false;
    // A fraction that has begun earlier cannot move to the newcomer's card.
    const auto is_preempted = [&host](JobId id) { return host.holds.count(id) != 0; };
    const std::vector<JobId>& victims = each->claim->victims;
    const bool stays = has_cards && each->claim->from_ms < time_ms &&
                       host.total.fraction_ppm_for(need) != 0 &&
                       host.total.fraction_ppm_for(each->need) != 0 &&
                       std::none_of(victims.begin(), victims.end(), is_preempted);
    const size_t card = stays ? first_card(*each, host, need) : kNoCard;
    if (stays && !free.fits(each->need, card)) return false;
    free.take(each->need, card);
    unreserved.take(each->need.owner, each->need.cpus);
  }
  return (has_cards || has_room(need, free, host.total, false)) &&
         unreserved.has_room(need.owner, need.cpus);
}

JobId ClaimTable::blocker_on(const HostSlot& host, const Need& need,
                             const Newcomer& newcomer) const {
  const bool are_licenses = host.name.empty();
  for (const HostClaim& each : on(host)) {
    const Claim& claim = *each.claim;
    const bool overlaps = (newcomer.ends_ms == 0 || newcomer.ends_ms > claim.from_ms) &&
                          claim.ends_ms > newcomer.from_ms;
    const bool has_room_already =
        claim.is_firm() && !newcomer.takes_free_room && claim.from_ms <= newcomer.from_ms;
    if (!binds(claim, newcomer.job) || !overlaps || has_room_already ||
        (are_licenses && !share_a_resource(each.need, need))) {
      continue;
    }
    if (!still_fits(each, host, need, newcomer)) return claim.job;
  }
  return 0;
}

}  // namespace xce::sched
