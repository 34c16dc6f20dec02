#include "e2e/sim/planning/preemption_checks.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "e2e/sim/planning/reservations.h"
#include "e2e/sim/planning/site_text.h"

namespace xce::planning {
namespace {

size_t counted_reservations_on(const Situation& now, const std::string& host) {
  return absl::c_count_if(now.state.reservations(), [&host](const auto& each) {
    return each.second.host_count != 0 && covers_host(each.second, host);
  });
}

using Victims = std::vector<const Tenant*>;

using Fits = std::function<bool(const Victims&)>;

World without(const World& world, const Victims& victims) {
  World left = world.without_tenants();
  std::set<JobId> gone;
  for (const Tenant* const victim : victims) gone.insert(victim->id);
  for (const Tenant& tenant : world.tenants)
    if (!tenant.is_leaving && gone.count(tenant.id) == 0) left.tenants.push_back(tenant);
  return left;
}

// How long it takes until the victims, and the jobs that leave anyway, have ended.
int64_t delay_ms_of(const World& world, const Victims& victims) {
  int64_t delay_ms = 0;
  for (const Tenant* const victim : victims) delay_ms = std::max(delay_ms, victim->grace_ms());
  for (const Tenant& other : world.tenants) {
    if (other.is_leaving) delay_ms = std::max(delay_ms, other.grace_ms());
  }
  return delay_ms;
}

// Whether the job can start in `rest`, which is `world` without some jobs, after this delay.
bool has_room_in(const Situation& now, const World& world, const World& rest, const Waiter& job,
                 int64_t delay_ms) {
  return has_licenses(rest, job) &&
         absl::c_any_of(placements(rest, job, delay_ms), [&](const Placement& hosts) {
           return now.rules.covers_after(world, rest, job, hosts);
         });
}

bool has_room(const Situation& now, const World& world, const Victims& victims, const Waiter& job) {
  return has_room_in(now, world, without(world, victims), job, delay_ms_of(world, victims));
}

Victims candidates_of(const Situation& now, const Waiter& job, const Association* claim) {
  Victims all;
  for (const Tenant& tenant : now.world.tenants)
    if (!tenant.is_leaving && now.rules.may_preempt(job, claim, tenant)) all.push_back(&tenant);
  return all;
}

Victims without_one(Victims victims, const Tenant* spared) {
  victims.erase(absl::c_find(victims, spared));
  return victims;
}

// Searches for needed victims that their guarantees do not protect.
struct BorrowerSearch {
  const Situation& now;
  const Waiter& job;
  Fits fits, fits_on_any_hosts;
  uint64_t size_ppm = 0;

  bool succeeds(Victims chosen, Victims rest) const {
    const bool is_protected = now.rules.protects_any(now.world, job, size_ppm, chosen);
    if (fits(chosen))
      return !is_protected && absl::c_none_of(chosen, [&](const Tenant* spared) {
        const Victims fewer = without_one(chosen, spared);
        return fits(fewer) || (now.rules.protects_any(now.world, job, size_ppm, fewer) &&
                               fits_on_any_hosts(fewer));
      });
    // Further victims end a protection only if the job takes their place in its own guarantee.
    const auto is_related = [this](const Tenant* victim) {
      return now.rules.is_in(job, *now.rules.accounts_of(*victim).back());
    };
    Victims all = chosen;
    all.insert(all.end(), rest.begin(), rest.end());
    if ((is_protected && absl::c_none_of(chosen, is_related)) || !fits(all)) return false;
    const Tenant* const next = rest.back();
    rest.pop_back();
    Victims more = chosen;
    more.push_back(next);
    return succeeds(std::move(more), rest) || succeeds(std::move(chosen), std::move(rest));
  }
};

// The job starts `delay_ms` from now, whichever of the candidates it preempts.
bool can_make_room_within(const Situation& now, const World& world, const Waiter& job,
                          const Victims& candidates, int64_t delay_ms, uint64_t size_ppm) {
  Victims unprotected, borrowers;
  HostSet useful;
  for (const Placement& placement : placements(without(world, candidates), job, delay_ms))
    useful |= hosts_blocked_by(world, job.spec(), placement);
  if (useful.none()) return false;
  for (const Tenant* const other : candidates) {
    if (!now.rules.has_guarantee(*other))
      unprotected.push_back(other);
    else if ((hosts_blocked_by(world, other->spec(), other->placement) & useful).any())
      borrowers.push_back(other);
  }
  const World left = without(world, unprotected);
  const auto fits_without = [&](const HostSet& avoided) {
    return [&, avoided](const Victims& victims) {
      World rest = without(left, victims);
      rest.avoided = avoided;
      return has_room_in(now, world, rest, job, delay_ms);
    };
  };
  const BorrowerSearch search{now, job, fits_without(world.avoided), fits_without({}), size_ppm};
  return search.succeeds({}, std::move(borrowers));
}

// Whether some of the candidates give the job room, if it preempts them in `wait_ms`.
bool can_make_room(const Situation& now, const World& world, const Waiter& job,
                   const Victims& candidates, int64_t wait_ms = 0,
                   std::optional<uint64_t> size_ppm = std::nullopt) {
  std::set<int64_t> delays_ms = {delay_ms_of(world, {})};
  for (const Tenant* const other : candidates) delays_ms.insert(delay_ms_of(world, {other}));
  if (!size_ppm) size_ppm = now.most_size_ppm(job);
  return absl::c_any_of(delays_ms, [&](int64_t delay_ms) {
    Victims in_time;
    absl::c_copy_if(candidates, std::back_inserter(in_time),
                    [delay_ms](const Tenant* other) { return other->grace_ms() <= delay_ms; });
    return can_make_room_within(now, world, job, in_time, wait_ms + delay_ms, *size_ppm);
  });
}

Victims preemptible_at(const Situation& now, const Victims& candidates, int64_t time_ms) {
  Victims ready;
  for (const Tenant* const other : candidates)
    if (now.rules.preemptible_ms(*other) <= time_ms) ready.push_back(other);
  return ready;
}

int64_t room_time_ms(const Situation& now, const Waiter& job, const Victims& candidates) {
  std::set<int64_t> times = {now.world.time_ms};
  for (const Tenant* const other : candidates)
    times.insert(std::max(now.world.time_ms, now.rules.preemptible_ms(*other)));
  for (const int64_t time_ms : times)
    if (can_make_room(now, now.world, job, preemptible_at(now, candidates, time_ms),
                      time_ms - now.world.time_ms))
      return time_ms;
  return kNoTime;
}

// The victims that the job may preempt now, in queues below the highest one of `victims`.
Victims lower_than(const Situation& now, const Waiter& job, const Victims& victims) {
  Victims lower;
  for (const Tenant* const other :
       preemptible_at(now, candidates_of(now, job, nullptr), now.world.time_ms)) {
    const auto is_higher = [other](const Tenant* victim) {
      return victim->queue->priority > other->queue->priority;
    };
    if (!now.rules.has_guarantee(*other) && absl::c_any_of(victims, is_higher))
      lower.push_back(other);
  }
  return lower;
}

// Returns what is wrong with the victims if the job preempts in this queue, or null.
const char* fault_of_victims(const Situation& now, const Waiter& job, const Victims& victims,
                             const Claimants& claimants) {
  const std::optional<OwedRoom> room = room_owed_to(now, job, claimants);
  if (!room) return nullptr;
  for (const Tenant* const spared : victims)
    if (has_room(now, room->world, without_one(victims, spared), job)) return "needless victim";
  const Victims lower = lower_than(now, job, victims);
  if (lower.empty() ||
      now.exempts(Exemption::kCostOfVictims,
                  now.has_pool || !now.site.weights.empty() || now.rules.has_guarantee(job)))
    return nullptr;
  return has_room(now, room->world, lower, job) ? "a lower queue has victims" : nullptr;
}

// Whether the room without further victims can hold tasks of the job such that no other task of it
// is left, or could preempt.
class TaskSearch {
 public:
  TaskSearch(const Situation& now, const Waiter& job)
      : now_(now),
        job_(job),
        claim_(now.sure_claim(job)),
        size_ppm_(now.most_size_ppm(job)),
        candidates_(preemptible_at(now, candidates_of(now, job, now.claim_to_preempt(job)),
                                   now.world.time_ms)) {}

  bool succeeds(const World& world, const std::multiset<std::string>& taken) {
    const uint64_t tasks = world.tenants.size() - now_.world.tenants.size();
    const uint64_t sum_ppm = (tasks + 1) * size_ppm_;
    if (tasks == job_.job->tasks || !has_licenses(world, job_) ||
        now_.exempts(Exemption::kGuarantee,
                     now_.rules.claim_of(now_.world, job_, sum_ppm) != claim_) ||
        !can_make_room(now_, world, job_, candidates_, 0, sum_ppm)) {
      return true;
    }
    return absl::c_any_of(placements(without(world, {}), job_), [&](const Placement& hosts) {
      std::multiset<std::string> more = taken;
      more.insert(placement_text(hosts));
      if (!seen_.insert(more).second || !now_.rules.broken_limit(world, job_, hosts, 10).empty()) {
        return false;
      }
      World fuller = world;
      fuller.tenants.push_back({job_, hosts});
      return succeeds(fuller, more);
    });
  }

 private:
  const Situation& now_;
  const Waiter& job_;
  const Association* const claim_;
  const uint64_t size_ppm_;
  const Victims candidates_;
  std::set<std::multiset<std::string>> seen_;
};

std::map<JobId, Victims> victims_by_preemptor(const Situation& now,
                                              const std::vector<Eviction>& evictions) {
  std::map<JobId, Victims> victims;
  for (const Eviction& eviction : evictions)
    for (const Tenant& tenant : now.world.tenants)
      if (tenant.id == eviction.job) victims[eviction.for_job].push_back(&tenant);
  return victims;
}

bool are_alike(const Job& a, const Job& b) {
  return a.id == b.id || (a.array_id != 0 && a.array_id == b.array_id);
}

}  // namespace

int64_t preemption_time_ms(const Situation& now, const Waiter& job) {
  return room_time_ms(now, job, candidates_of(now, job, now.claim_to_preempt(job)));
}

void PreemptionChecks::check_rights(const Situation& now, const std::vector<Eviction>& evictions) {
  const Waiter* const job = now.waiter(evictions[0].for_job);
  if (job == nullptr) return;
  const Victims victims = victims_by_preemptor(now, evictions)[evictions[0].for_job];
  for (const Tenant* const victim : victims) {
    // A job in several queues may preempt in any of them.
    const bool has_right = absl::c_any_of(now.line, [&](const Waiter& each) {
      // Guaranteed CPUs must not gain a job any GPUs.
      const bool gains_gpus =
          is_exclusive_without_gpus(each) &&
          absl::c_all_of(blocked_by(now.world, victim->spec(), victim->placement),
                         [](const Blocked& part) { return part.host->cards != 0; });
      return each.job == job->job && (gains_gpus ? now.rules.may_preempt(each, nullptr, *victim)
                                                 : now.might_preempt(each, *victim));
    });
    if (!has_right || now.rules.preemptible_ms(*victim) > now.world.time_ms)
      findings_.push_back({"preempts without a right",
                           absl::StrCat("job ", job->id, " preempts job ", victim->id)});
  }
  if (now.rules.protects_any(now.world, *job, now.least_size_ppm(*job), victims))
    findings_.push_back({"preempts protected jobs", absl::StrCat("job ", job->id)});
}

void PreemptionChecks::check_victims_of(const Situation& now, JobId id, const Victims& victims) {
  const Waiter& first = *now.waiter(id);
  // The earlier tasks of an array go first.
  if (now.exempts(Exemption::kPromisedHosts, first.id != id)) return;
  const char* kind = nullptr;
  for (const Waiter& job : now.line) {
    if (job.job != first.job) continue;
    kind = fault_of_victims(now, job, victims, with_room_);
    if (kind == nullptr) return;
  }
  findings_.push_back({kind, absl::StrCat("job ", id, " preempts ", victims.size(), " jobs")});
}

void PreemptionChecks::check_victims(const Situation& now, const std::vector<Eviction>& evictions) {
  const std::map<JobId, Victims> victims = victims_by_preemptor(now, evictions);
  for (const auto& [id, own] : victims) {
    if (now.waiter(id) == nullptr)
      return findings_.push_back({"preempts for no job", absl::StrCat(id)});
    check_victims_of(now, id, own);
  }
  for (const auto& [id, own] : victims) with_room_.insert(id);
}

void PreemptionChecks::on_evictions(const Situation& now, const std::vector<Eviction>& evictions) {
  for (const auto& [id, own] : victims_by_preemptor(now, evictions)) {
    if (now.waiter(id) == nullptr)
      return findings_.push_back({"preempts for no job", absl::StrCat(id)});
    preemptors_.insert(id);
    for (const Tenant* const victim : own) {
      for (const Alloc& alloc : victim->placement) {
        hosts_of_victims_[{id, alloc.host}] = counted_reservations_on(now, alloc.host);
      }
    }
  }
}

void PreemptionChecks::on_lost_host(const Situation& now, const std::string& host) {
  owed_job_ = 0;  // its time is computed again, for the remaining hosts
  // A reservation with a number of hosts has taken another one.
  const auto is_replacement_for = [&](JobId id) {
    return absl::c_any_of(hosts_of_victims_, [&](const auto& own) {
      return own.first.first == id && counted_reservations_on(now, own.first.second) > own.second;
    });
  };
  for (const JobId id : std::set(preemptors_)) {
    const JobSpec& spec = now.state.job(id)->spec;
    // A wider job may also have counted on free hosts.
    const bool is_wide = spec.nodes > 1 || dealt_count_of(spec) > 1 ||
                         !spec.options->parts.empty() || spec.options->exclusive_racks;
    if (now.exempts(Exemption::kRoomIsMade, is_wide || hosts_of_victims_.count({id, host}) != 0 ||
                                                is_replacement_for(id))) {
      preemptors_.erase(id);
    }
  }
}

void PreemptionChecks::on_start(const Situation& now, const Tenant& started) {
  const auto own = absl::c_find_if(
      preemptors_, [&](JobId id) { return are_alike(*now.state.job(id), *started.job); });
  if (own != preemptors_.end()) preemptors_.erase(own);
  // A job that could preempt the preemptor may take its room.
  for (auto it = preemptors_.begin(); it != preemptors_.end();) {
    const Waiter* const job = now.waiter(*it);
    const bool loses_room =
        job == nullptr || absl::c_any_of(now.line, [&](const Waiter& in_queue) {
          return in_queue.job == job->job && now.might_preempt(started, in_queue);
        });
    it = loses_room ? preemptors_.erase(it) : std::next(it);
  }
  const Waiter *owed = now.waiter(owed_job_), *other = now.waiter(started.id);
  if (owed != nullptr && other != nullptr && other <= owed) owed_job_ = 0;
}

void PreemptionChecks::check_delivery(const Situation& now, const Waiter& job) {
  const Victims candidates = candidates_of(now, job, now.claim_to_preempt(job));
  const int64_t room_ms = room_time_ms(now, job, candidates);
  const int64_t due_ms = plus(room_ms, delay_ms_of(now.world, candidates));
  // Which jobs a guarantee protects changes with the other jobs of their accounts.
  const bool may_change = absl::c_any_of(
      now.world.tenants, [&](const Tenant& other) { return now.rules.has_guarantee(other); });
  const bool goes_on =
      owed_job_ == job.id && due_ms != kNoTime && (!may_change || room_ms == now.world.time_ms);
  owed_ms_ = goes_on ? std::min(owed_ms_, due_ms) : due_ms;
  owed_job_ = job.id;
  if (now.world.time_ms < owed_ms_) return;
  const bool own_account = absl::c_all_of(candidates, [&](const Tenant* victim) {
    return victim->spec().account == job.spec().account && now.rules.has_guarantee(*victim);
  });
  findings_.push_back({own_account ? "a guarantee protects jobs from their own account"
                       : now.sure_claim(job) != nullptr ? "guarantee not delivered"
                                                        : "does not preempt",
                       absl::StrCat("job ", job.id)});
}

// On the hosts that no other job can keep, the job has started or has preempted.
void PreemptionChecks::check_owed_room(const Situation& now, const Waiter& job) {
  if (!now.has_leaving_jobs() && !now.might_preempt(job)) return;
  std::optional<OwedRoom> room = room_owed_to(now, job, with_room_);
  if (!room) return;
  // It may be waiting for the jobs that leave.
  for (const Tenant& other : now.world.tenants)
    if (other.is_leaving && now.exempts(Exemption::kRoomIsMade, true))
      room->world.avoided |= hosts_blocked_by(now.world, other.spec(), other.placement);
  const Victims ready =
      preemptible_at(now, candidates_of(now, job, room->claim), now.world.time_ms);
  if (!can_make_room(now, room->world, job, ready)) return;
  if (now.exempts(Exemption::kRoomIsMade,
                  now.has_leaving_jobs() && has_room(now, now.world, {}, job)))
    return;
  findings_.push_back({room->claim != nullptr ? "guarantee not delivered at once"
                       : room->is_first       ? "does not preempt at once"
                                              : "a later job does not preempt",
                       absl::StrCat("job ", job.id)});
}

// Room is made for all tasks at once.
void PreemptionChecks::check_tasks(const Situation& now, const Waiter& job) {
  if (!TaskSearch(now, job).succeeds(now.world, {}))
    findings_.push_back({"preempts for one task at a time", absl::StrCat("job ", job.id)});
}

void PreemptionChecks::on_settled(const Situation& now) {
  if (!now.has_leaving_jobs()) {
    with_room_.clear();
    for (const JobId id : std::exchange(preemptors_, {})) {
      const Waiter* const job = now.waiter(id);
      if (job != nullptr && absl::c_none_of(now.line, [&](const Waiter& other) {
            return &other < job && other.competes() && now.might_preempt(other, *job);
          }))
        findings_.push_back({"preemptor does not start", absl::StrCat("job ", id)});
    }
  }
  for (const Waiter& job : now.line)
    if (!now.exempts(Exemption::kNotExamined, !job.is_examined)) check_owed_room(now, job);
  int64_t horizon_ms = 0;
  const Waiter* first = now.first_for_hosts(&horizon_ms);
  if (!now.line.empty() && now.line[0].is_limited && !now.may_be_kept_from(now.line[0])) {
    first = now.line.data();  // it may preempt for its limit
    horizon_ms = kNoTime;
  }
  const bool is_owed =
      first != nullptr && horizon_ms == kNoTime &&
      absl::c_all_of(preemptors_, [&](JobId id) { return now.state.job(id) == first->job; });
  if (!is_owed || (now.has_leaving_jobs() && preemptors_.empty())) {
    owed_job_ = 0;
    return;
  }
  check_delivery(now, *first);
  if (first->job->tasks > 1 && now.has_leaving_jobs()) check_tasks(now, *first);
}

}  // namespace xce::planning
