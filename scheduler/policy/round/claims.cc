#include "scheduler/policy/round/claims.h"

#include <algorithm>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "scheduler/policy/hosts/unreserved_cpus.h"
#include "scheduler/policy/round/freed_cards.h"

namespace xce::sched {
namespace {

// Between a round and the time from which the state machine counts its victims' grace periods.
constexpr int64_t kDelayMs = 1000;

using SomeClaims = absl::InlinedVector<const RoomClaim*, 4>;

// Firm claims also bind the other jobs that do not wait for their turn.
bool binds(const RoomClaim& claim, const Candidate& job) {
  return claim.job != job.id && (claim.is_firm ? claim.turn <= job.turn : claim.turn < job.turn);
}

bool outlasts(int64_t ends_ms, const RoomClaim& claim) {
  return ends_ms == 0 || ends_ms > claim.from_ms;
}

// The claims that hold room at the same time as this one, which is among them.
SomeClaims claims_beside(const RoomClaim& claim, const std::list<RoomClaim>& all,
                         const Candidate& job, int64_t time_ms) {
  SomeClaims beside;
  for (const RoomClaim& other : all) {
    // A firm claim of a later turn may have used up what a promise had left.
    const bool counts =
        binds(other, job) || (other.is_firm && !claim.is_firm && other.job != job.id);
    if (&other != &claim && !(counts && other.job != claim.job && other.from_ms <= time_ms &&
                              time_ms < other.ends_ms)) {
      continue;
    }
    // A job can have several claims, but uses only one.
    const auto is_same_job = [&other](const RoomClaim* one) { return one->job == other.job; };
    const auto same =
        other.is_further ? std::find_if(beside.begin(), beside.end(), is_same_job) : beside.end();
    if (same == beside.end()) {
      beside.push_back(&other);
    } else if (other.need.exclusive || other.need.cpus > (*same)->need.cpus) {
      *same = &other;
    }
  }
  return beside;
}

bool leaves_in_time(const Hold& hold, const RoomClaim& claim, int64_t time_ms) {
  const bool has_ended = hold.ends_ms != 0 && hold.ends_ms <= time_ms;
  if (hold.job == nullptr) return has_ended && !claim.is_firm;  // licenses, or kept for a round
  // A job that is asked to stop after the victims cannot make up for room that is taken now.
  return has_ended || hold.job->in_epilog ||
         (is_leaving(*hold.job) && hold.ends_ms <= claim.due_ms);
}

bool is_victim(JobId id, const SomeClaims& claims, const Newcomer& newcomer) {
  const auto preempts_it = [id](const RoomClaim* claim) {
    return std::find(claim->victims.begin(), claim->victims.end(), id) != claim->victims.end();
  };
  return std::any_of(claims.begin(), claims.end(), preempts_it) ||
         std::any_of(newcomer.victims.begin(), newcomer.victims.end(),
                     [id](const JobRecord* victim) { return victim->id == id; });
}

// The card that a claimed fraction gets at its start, if `need` starts now.
size_t first_card(const RoomClaim& claim, const HostSlot& host, const Need& need) {
  Amounts free = host.total;
  for (const auto& [id, hold] : host.holds) {
    if (!is_gone_by(hold, claim.from_ms)) free.take(hold.alloc);
  }
  free.take(HostPool::alloc_of(need, host));
  return free.card_for(claim.need);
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

void Claims::add(const Candidate& job, const Proposal& way, bool is_firm) {
  const ClassKey& key = *job.key;
  RoomClaim claim{job.id, job.turn, {}, way.time_ms};
  claim.until_ms = later(way.start_ms, view_.duration_ms(key));
  claim.ends_ms = later(way.start_ms, held_ms(key.need, view_.duration_ms(key)));
  claim.is_firm = is_firm;
  claim.is_further = has(job.id);
  claim.queue = key.queue;
  if (!is_firm) claim.due_ms = way.start_ms;
  if (is_firm && job.room_due_ms != 0) claim.due_ms = std::max(job.room_due_ms, now_ms_) + kDelayMs;
  const bool by_type = !key.need.gres.empty() && has_limits_by_type(view_, key);
  const auto add_on = [&](const HostSlot& host, Need need) {
    const FreedRoom freed{*this, job.id, way.time_ms, claim.until_ms, way.victims};
    if (const auto cards = by_type ? freed_cards(freed, host, need) : std::nullopt) {
      need.gres = normal_gres(*cards);
    }
    RoomClaim& added = claims_[&host].emplace_back(claim);
    added.need = std::move(need);
    for (const JobRecord* const victim : way.victims) {
      // Preemption frees no licenses.
      if (!host.name.empty() && host.holds.count(victim->id) != 0) {
        added.victims.push_back(victim->id);
      }
    }
    hosts_of_[job.id].push_back(&host);
  };
  const bool is_dated = way.start_ms != kNever;
  for (const HostSlot* const host : way.hosts.vacated) add_on(*host, key.vacancy());
  for (const Share& share : way.hosts.hosts) {
    if (way.hosts.vacated.empty()) add_on(*share.host, is_dated ? key.of(share) : key.vacancy());
  }
  if (is_dated && key.licenses() != nullptr) add_on(view_.hosts().licenses(), *key.licenses());
}

void Claims::add_rack(const Candidate& job, const std::string& location, int64_t from_ms) {
  racks_[location][job.id] = {job.id, job.turn, {}, from_ms};
}

void Claims::remove(JobId id) {
  for (auto& [location, claims] : racks_) claims.erase(id);
  const auto hosts = hosts_of_.extract(id);
  if (!hosts) return;
  for (const HostSlot* const host : hosts.mapped()) {
    claims_[host].remove_if([id](const RoomClaim& claim) { return claim.job == id; });
  }
}

const std::list<RoomClaim>& Claims::on(const HostSlot& host) const {
  static const auto* const kNone = new std::list<RoomClaim>;
  const auto found = claims_.find(&host);
  return found == claims_.end() ? *kNone : found->second;
}

std::set<std::string> Claims::promised_hosts_of(JobId id) const {
  const auto is_promise = [id](const RoomClaim& claim) {
    return claim.job == id && !claim.is_firm;
  };
  std::set<std::string> names;
  const auto hosts = hosts_of_.find(id);
  if (hosts == hosts_of_.end()) return names;
  for (const HostSlot* const host : hosts->second) {
    const std::list<RoomClaim>& all = on(*host);
    if (!host->name.empty() && std::any_of(all.begin(), all.end(), is_promise)) {
      names.insert(host->name);
    }
  }
  return names;
}

bool Claims::has_firm_claim_on(const HostSlot& host) const {
  const std::list<RoomClaim>& all = on(host);
  return std::any_of(all.begin(), all.end(), std::mem_fn(&RoomClaim::is_firm));
}

void Claims::add_to(Future* future, const HostSlot& host, const Candidate& job) const {
  if (future->claimed.count(&host) != 0) return;
  for (const RoomClaim& claim : on(host)) {
    if (!binds(claim, job) || claim.ends_ms <= now_ms_) continue;
    future->claimed.try_emplace(&host, host, now_ms_)
        .first->second.reserve(claim.need, std::max(claim.from_ms, now_ms_), claim.ends_ms);
  }
}

Future Claims::future_for(const Candidate& job) const {
  Future future{view_.hosts(), now_ms_};
  for (const auto& [id, hosts] : hosts_of_) {
    for (const HostSlot* const host : hosts) add_to(&future, *host, job);
  }
  return future;
}

int64_t Claims::first_time_on(const Selection& hosts, const Candidate& job) const {
  const std::vector<HostNeed> needs = needs_on(hosts, *job.key);
  Future future{view_.hosts(), now_ms_};
  for (const auto& [host, need] : needs) {
    add_to(&future, *host, job);
    future.claimed.try_emplace(host, *host, now_ms_);
  }
  int64_t time_ms = now_ms_;
  for (int64_t tried_ms = kNever; time_ms != tried_ms;) {
    tried_ms = time_ms;
    for (const auto& [host, need] : needs) {
      time_ms = future.claimed.at(host).earliest(need, time_ms, view_.duration_ms(*job.key));
      if (time_ms == kNever) return kNever;
    }
  }
  return time_ms;
}

bool Claims::still_fits(const RoomClaim& claim, const HostSlot& host, const Need& need,
                        const Newcomer& newcomer) const {
  if (claim.need.exclusive || need.exclusive) return false;
  const int64_t time_ms = std::max({claim.from_ms, newcomer.from_ms, now_ms_});
  const SomeClaims beside = claims_beside(claim, on(host), newcomer.job, time_ms);
  Amounts free = host.total;
  UnreservedCpus unreserved(host, claim.need.owner, time_ms, claim.until_ms);
  for (const auto& [id, hold] : host.holds) {
    if (leaves_in_time(hold, claim, time_ms) || is_victim(id, beside, newcomer)) continue;
    free.take(hold.alloc);
    unreserved.take(hold.owner, hold.alloc.cpus);
  }
  // Only a start on free room has its cards already.
  const bool has_cards = newcomer.takes_free_room && !host.name.empty();
  if (has_cards) free.take(HostPool::alloc_of(need, host));
  for (const RoomClaim* const each : beside) {
    if (!has_room(each->need, free, host.total, false)) return false;
    // A fraction that has begun earlier cannot move to the newcomer's card.
    const bool stays = has_cards && each->from_ms < time_ms && each->victims.empty() &&
                       host.total.fraction_ppm_for(need) != 0 &&
                       host.total.fraction_ppm_for(each->need) != 0;
    const size_t card = stays ? first_card(*each, host, need) : kNoCard;
    if (stays && !free.fits(each->need, card)) return false;
    free.take(each->need, card);
    unreserved.take(each->need.owner, each->need.cpus);
  }
  return (has_cards || has_room(need, free, host.total, false)) &&
         unreserved.has_room(need.owner, need.cpus);
}

JobId Claims::blocker_on(const HostSlot& host, const Need& need, const Newcomer& newcomer) const {
  for (const RoomClaim& claim : on(host)) {
    const bool has_room_already =
        claim.is_firm && !newcomer.takes_free_room && claim.from_ms <= newcomer.from_ms;
    if (!binds(claim, newcomer.job) || !outlasts(newcomer.ends_ms, claim) ||
        claim.ends_ms <= newcomer.from_ms || has_room_already ||
        (host.name.empty() && !share_a_resource(claim.need, need))) {
      continue;
    }
    if (!still_fits(claim, host, need, newcomer)) return claim.job;
  }
  return 0;
}

JobId Claims::blocker_of_rack(const std::string& location, int64_t ends_ms,
                              const Candidate& job) const {
  const auto found = racks_.find(location);
  if (found == racks_.end()) return 0;
  for (const auto& [id, claim] : found->second) {
    if (binds(claim, job) && outlasts(ends_ms, claim)) return id;
  }
  return 0;
}

}  // namespace xce::sched
