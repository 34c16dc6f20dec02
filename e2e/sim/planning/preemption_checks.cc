#include "e2e/sim/planning/preemption_checks.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace xce::planning {
namespace {

using Victims = std::vector<const Tenant*>;

constexpr size_t kMostCandidates = 9;  // of which every subset is tried

World without(const World& world, const Victims& victims) {
  World left = world.without_tenants();
  for (const Tenant& tenant : world.tenants)
    if (!tenant.is_leaving && !absl::c_linear_search(victims, &tenant))
      left.tenants.push_back(tenant);
  return left;
}

// With `preempt_for_limits`, the jobs that have left no longer count against limits either.
bool has_room(const Situation& now, const World& left, const Waiter& job) {
  return absl::c_any_of(placements(left, job, kLongestGraceMs), [&](const Placement& placement) {
    return now.rules.broken_limit(now.site.order.preempt_for_limits ? left : now.world, job,
                                  placement, 10)
        .empty();
  });
}

Victims candidates_of(const Situation& now, const Waiter& job) {
  const Association* const claim = now.sure_claim(job);
  Victims all;
  for (const Tenant& tenant : now.world.tenants)
    if (!tenant.is_leaving && now.rules.may_preempt(job, claim, tenant)) all.push_back(&tenant);
  return all;
}

int64_t room_time_ms(const Situation& now, const Waiter& job, const Victims& candidates) {
  constexpr int64_t kLongestMinRunMs = 60'000;
  const auto fits = [&](const Victims& victims) {
    const auto is_covered = [&](const Placement& placement) {
      return now.rules.broken_limit(now.world, job, placement, 10).empty();
    };
    return absl::c_any_of(
        placements(without(now.world, victims), job, kLongestGraceMs + kLongestMinRunMs), is_covered);
  };
  const auto are_all_needed = [&](const Victims& victims) {
    return absl::c_none_of(victims, [&](const Tenant* spared) {
      Victims others = victims;
      others.erase(absl::c_find(others, spared));
      return fits(others);
    });
  };
  if (now.exempts("too many possible victims", candidates.size() > kMostCandidates) ||
      !fits(candidates))
    return kNoTime;
  const uint64_t most_ppm = Rules::most_size_ppm(now.with_pool, job);
  int64_t best_ms = kNoTime;
  for (uint32_t chosen = 0; chosen < 1U << candidates.size(); ++chosen) {
    Victims victims;
    int64_t time_ms = now.world.time_ms;
    for (size_t i = 0; i < candidates.size(); ++i) {
      if ((chosen >> i & 1) == 0) continue;
      victims.push_back(candidates[i]);
      time_ms = std::max(time_ms, now.rules.preemptible_ms(*candidates[i]));
    }
    if (time_ms < best_ms && fits(victims) &&
        !now.rules.protects_any(now.world, job, most_ppm, victims) && are_all_needed(victims))
      best_ms = time_ms;
  }
  return best_ms;
}

// How many tasks of the job could start if these victims left.
uint32_t tasks_that_fit(const Situation& now, const Waiter& job, const Victims& victims) {
  World room = without(now.world, victims), counted = now.world;
  const Association* const claim = now.sure_claim(job);
  const uint64_t size_ppm = Rules::most_size_ppm(now.with_pool, job);
  uint32_t tasks = 0;
  for (; tasks < job.job->tasks; ++tasks) {
    const std::vector<Placement> all = placements(room, job, kLongestGraceMs);
    if (all.empty() || !has_licenses(counted, job) ||
        !now.rules.broken_limit(counted, job, all[0], -10).empty() ||
        (claim != nullptr && now.rules.claim_of(now.world, job, (tasks + 1) * size_ppm) != claim))
      break;
    room.tenants.push_back({job, all[0]});
    counted.tenants.push_back({job, all[0]});
  }
  return tasks;
}

bool is_protected(const Situation& now, const Waiter& job, const Victims& victims) {
  return now.rules.protects_any(now.world, job, now.least_size_ppm(job), victims);
}

bool are_alike(const Job& a, const Job& b) {
  return a.id == b.id || (a.array_id != 0 && a.array_id == b.array_id);
}

}  // namespace

int64_t preemption_time_ms(const Situation& now, const Waiter& job) {
  return room_time_ms(now, job, candidates_of(now, job));
}

bool PreemptionChecks::has_room_made(const Job& job) const {
  return with_room_.lower_bound(job.id) != with_room_.lower_bound(job.id + job.tasks);
}

void PreemptionChecks::check_rights(const Situation& now, const std::vector<Eviction>& evictions) {
  // The victims of other jobs can bring an account back within its guarantee.
  if (absl::c_any_of(evictions,
                     [&](const Eviction& each) { return each.for_job != evictions[0].for_job; }))
    return;
  const Waiter* const job = now.waiter(evictions[0].for_job);
  if (job == nullptr) return;
  Victims victims;
  for (const Eviction& eviction : evictions)
    for (const Tenant& tenant : now.world.tenants)
      if (tenant.id == eviction.job) victims.push_back(&tenant);
  for (const Tenant* const victim : victims) {
    // A job in several queues may preempt in any of them.
    const bool has_right = absl::c_any_of(now.line, [&](const Waiter& each) {
      return each.job == job->job && now.might_preempt(each, *victim);
    });
    if (!has_right || now.rules.preemptible_ms(*victim) > now.world.time_ms)
      findings_.push_back({"preempts without a right",
                           absl::StrCat("job ", job->id, " preempts job ", victim->id)});
  }
  was_protected_ = is_protected(now, *job, victims);
}

void PreemptionChecks::check_need(const Situation& now, const Waiter& job, const Victims& victims) {
  for (size_t spared = 0; spared < victims.size(); ++spared) {
    Victims others = victims;
    others.erase(others.begin() + static_cast<std::ptrdiff_t>(spared));
    if (has_room(now, without(now.world, others), job))
      return findings_.push_back({"needless victim", absl::StrCat("job ", victims[spared]->id)});
  }
}

void PreemptionChecks::on_evictions(const Situation& now, const std::vector<Eviction>& evictions,
                                    const std::vector<Dispatch>& starts) {
  std::map<JobId, Victims> victims;
  for (const Eviction& eviction : evictions)
    for (const Tenant& tenant : now.world.tenants)
      if (tenant.id == eviction.job) victims[eviction.for_job].push_back(&tenant);
  int64_t horizon_ms = 0;
  const Waiter* first = now.first_for_hosts(&horizon_ms);
  if (now.site.order.preempt_for_limits) first = now.line.data();
  // A start changes the order by fair share, and by using up the guarantee of a job.
  const auto is_in_order = [&](const Waiter& job) {
    return starts.empty() || (!now.site.order.fair_share &&
                              (!now.rules.has_guarantee(job) || now.sure_claim(job) != nullptr));
  };
  for (const auto& [id, own] : victims) {
    const Waiter* const job = now.waiter(id);
    if (job == nullptr) return findings_.push_back({"preempts for no job", absl::StrCat(id)});
    // The round's starts can have come before or after the preemption.
    if (victims.size() == 1 && was_protected_ && is_protected(now, *job, own))
      findings_.push_back({"preempts protected jobs", absl::StrCat("job ", id)});
    const bool is_first = is_in_order(*job) && job == first && id == first->id &&
                          horizon_ms == kNoTime && !now.has_leaving_jobs() &&
                          job->spec().options->queues.empty();
    if (!now.exempts("a later job's victims may be needed for earlier jobs", !is_first))
      check_need(now, *job, own);
    preemptors_.insert(id);
    with_room_.insert(id);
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
  const Victims candidates = candidates_of(now, job);
  const int64_t due_ms = plus(room_time_ms(now, job, candidates), kLongestGraceMs);
  // Which jobs a guarantee protects changes with the other jobs of their accounts.
  const bool may_change = absl::c_any_of(
      now.world.tenants, [&](const Tenant& other) { return now.rules.has_guarantee(other); });
  const bool goes_on = owed_job_ == job.id && due_ms != kNoTime &&
                       (!may_change || due_ms == now.world.time_ms + kLongestGraceMs);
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

// Room is made for all tasks at once.
void PreemptionChecks::check_tasks(const Situation& now, const Waiter& job) {
  const JobSpec& spec = job.spec();
  const Victims candidates = candidates_of(now, job);
  const bool is_plain =
      spec.nodes == 1 && dealt_count_of(spec) == 0 && !spec.exclusive &&
      !spec.options->exclusive_racks && !now.has_pool &&
      absl::c_none_of(now.rules.scopes_of(job),
                      [](const Scope& scope) {
                        return scope.quota.max_hosts != 0 || !scope.max_gres.empty();
                      }) &&
      absl::c_none_of(candidates, [&](const Tenant* victim) {
        return now.rules.has_guarantee(*victim) ||
               now.rules.preemptible_ms(*victim) > now.world.time_ms;
      });
  if (is_plain && !candidates.empty() &&
      tasks_that_fit(now, job, {}) < tasks_that_fit(now, job, candidates))
    findings_.push_back({"preempts for one task at a time", absl::StrCat("job ", job.id)});
}

void PreemptionChecks::on_settled(const Situation& now) {
  if (now.site.order.preempt_for_limits && !now.line.empty() && !now.has_leaving_jobs() &&
      has_room(now, without(now.world, candidates_of(now, now.line[0])), now.line[0]))
    findings_.push_back({"does not preempt for a limit", absl::StrCat("job ", now.line[0].id)});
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
  int64_t horizon_ms = 0;
  const Waiter* const first = now.first_for_hosts(&horizon_ms);
  const bool is_owed =
      first != nullptr && horizon_ms == kNoTime && has_licenses(now.world, *first) &&
      absl::c_all_of(preemptors_, [&](JobId id) { return now.state.job(id) == first->job; });
  if (!is_owed || (now.has_leaving_jobs() && preemptors_.empty())) {
    owed_job_ = 0;
    return;
  }
  check_delivery(now, *first);
  if (first->job->tasks > 1 && now.has_leaving_jobs()) check_tasks(now, *first);
}

}  // namespace xce::planning
