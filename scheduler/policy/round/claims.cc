#include "scheduler/policy/round/claims.h"

#include <algorithm>
#include <utility>

#include "scheduler/policy/hosts/unreserved_cpus.h"
#include "scheduler/policy/round/freed_cards.h"

namespace xce::sched {
namespace {

// Between a round and the time from which the state machine counts its victims' grace periods.
constexpr int64_t kDelayMs = 1000;

bool is_bound_by(const RoomClaim& claim, const Candidate& job, int64_t ends_ms) {
  return claim.job != job.id && claim.turn <= job.turn && (ends_ms == 0 || ends_ms > claim.from_ms);
}

// Whether the need would take CPUs that the claim needs because others are reserved.
bool takes_unreserved_cpus(const HostSlot& host, const Need& need, const RoomClaim& claim,
                           const std::vector<const RoomClaim*>& all,
                           const std::vector<const Hold*>& staying) {
  UnreservedCpus left(host, claim.need.owner, claim.from_ms, claim.until_ms);
  for (const Hold* const hold : staying) left.take(hold->owner, hold->alloc.cpus);
  for (const RoomClaim* const each : all) left.take(each->need.owner, each->need.cpus);
  return !left.has_room(need.owner, need.cpus);
}

}  // namespace

bool is_gone_by(const Hold& hold, int64_t time_ms) {
  return hold.job != nullptr &&
         ((hold.ends_ms != 0 && hold.ends_ms <= time_ms) || is_leaving(*hold.job));
}

void Claims::add(const Candidate& job, const Selection& hosts, int64_t from_ms, int64_t until_ms,
                 const std::vector<const JobRecord*>& victims, bool by_type) {
  const auto claim = [&](const HostSlot& host, Need need) {
    const FreedRoom freed{*this, job.id, from_ms, until_ms, victims};
    if (const auto cards = by_type ? freed_cards(freed, host, need) : std::nullopt)
      need.gres = normal_gres(*cards);
    RoomClaim one{job.id, job.turn, std::move(need), from_ms, job.room_due_ms, until_ms};
    for (const JobRecord* const victim : victims)
      if (host.holds.count(victim->id) != 0) one.victims.push_back(victim->id);
    claims_[host.number].push_back(std::move(one));
    hosts_of_.emplace(job.id, host.number);
  };
  for (const HostSlot* const host : hosts.vacated) claim(*host, job.key->vacancy());
  for (size_t i = 0; hosts.vacated.empty() && i < hosts.hosts.size(); ++i)
    claim(*hosts.hosts[i].host, job.key->of(hosts.hosts[i]));
}

void Claims::add_rack(const Candidate& job, const std::string& location, int64_t from_ms) {
  racks_[location][job.id] = {job.id, job.turn, {}, from_ms};
}

void Claims::remove(JobId id) {
  for (auto& [location, claims] : racks_) claims.erase(id);
  const auto [first, end] = hosts_of_.equal_range(id);
  for (auto it = first; it != end; ++it) {
    std::vector<RoomClaim>& all = claims_[it->second];
    const auto is_own = [id](const RoomClaim& claim) { return claim.job == id; };
    all.erase(std::remove_if(all.begin(), all.end(), is_own), all.end());
  }
  hosts_of_.erase(first, end);
}

const std::vector<RoomClaim>& Claims::on(const HostSlot& host) const {
  static const auto* const kNone = new std::vector<RoomClaim>;
  const auto found = claims_.find(host.number);
  return found == claims_.end() ? *kNone : found->second;
}

JobId Claims::blocker_on(const HostSlot& host, const Need& need, int64_t ends_ms,
                         const Candidate& job) const {
  std::vector<const RoomClaim*> binding;
  std::vector<const Hold*> staying;  // only beside reservations
  int64_t from_ms = kNever, due_ms = kNever;
  for (const RoomClaim& claim : on(host)) {
    if (!is_bound_by(claim, job, ends_ms)) continue;
    if (claim.need.exclusive || need.exclusive) return claim.job;
    binding.push_back(&claim);
    from_ms = std::min(from_ms, claim.from_ms);
    if (claim.due_ms != 0) due_ms = std::min(due_ms, std::max(claim.due_ms, now_ms_) + kDelayMs);
  }
  if (binding.empty()) return 0;
  Amounts free = host.total;
  for (const auto& entry : host.holds) {
    const auto preempts_it = [&entry](const RoomClaim* claim) {
      return std::count(claim->victims.begin(), claim->victims.end(), entry.first) != 0;
    };
    // A job that is asked to stop after the victims cannot make up for room that is taken now.
    const bool leaves_in_time = is_gone_by(entry.second, std::max(from_ms, now_ms_)) &&
                                (entry.second.ends_ms <= due_ms || entry.second.job->in_epilog);
    if (leaves_in_time || std::any_of(binding.begin(), binding.end(), preempts_it)) continue;
    free.take(entry.second.alloc);
    if (!host.kept.empty()) staying.push_back(&entry.second);
  }
  free.take(HostPool::alloc_of(need, host));
  for (const RoomClaim* const claim : binding) {
    if (!has_room(claim->need, free, host.total, false)) return claim->job;
    if (!host.kept.empty() && takes_unreserved_cpus(host, need, *claim, binding, staying))
      return claim->job;
    free.take(claim->need);
  }
  return 0;
}

JobId Claims::later_blocker_on(const HostSlot& host, int64_t start_ms, int64_t ends_ms) const {
  for (const RoomClaim& claim : on(host))
    if (claim.from_ms > start_ms && (ends_ms == 0 || ends_ms > claim.from_ms)) return claim.job;
  return 0;
}

JobId Claims::blocker_of_rack(const std::string& location, int64_t ends_ms,
                              const Candidate& job) const {
  const auto found = racks_.find(location);
  if (found == racks_.end()) return 0;
  for (const auto& [id, claim] : found->second)
    if (is_bound_by(claim, job, ends_ms)) return id;
  return 0;
}

}  // namespace xce::sched
