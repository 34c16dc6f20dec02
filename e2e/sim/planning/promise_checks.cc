#include "e2e/sim/planning/promise_checks.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace xce::planning {
namespace {

using IsVictim = std::function<bool(const Tenant&)>;
using Accepts = std::function<bool(const World&, const Placement&)>;

// The first time at which the job has licenses and accepted hosts, if it preempts these jobs.
int64_t earliest_room_ms(const Situation& now, const World& world, const Waiter& job,
                         const IsVictim& is_victim, const Accepts& accepts) {
  std::set<int64_t> times = times_of_ends(world);
  std::map<JobId, int64_t> preemptible_ms;
  for (const Tenant& other : world.tenants) {
    if (!is_victim(other)) continue;
    const bool starts_now = other.job->state == JobState::kPending;
    const int64_t time_ms =
        now.rules.preemptible_ms(other) + (starts_now ? world.time_ms - other.job->start_ms : 0);
    times.insert(preemptible_ms[other.id] = std::max(world.time_ms, time_ms));
  }
  for (const int64_t time_ms : times) {
    const World later = world.at(time_ms);
    World left = later.without_tenants();
    for (const Tenant& other : later.tenants)
      if (const auto due = preemptible_ms.find(other.id);
          due == preemptible_ms.end() || due->second > time_ms)
        left.tenants.push_back(other);
    const auto is_accepted = [&](const Placement& hosts) { return accepts(later, hosts); };
    if (has_licenses(later, job) && absl::c_any_of(placements(left, job), is_accepted))
      return time_ms;
  }
  return kNoTime;
}

// The latest time that the promise can have, if it counts only on the victims that are certain.
int64_t promised_ms(const Situation& now, const Waiter& job, const OwedRoom& room) {
  const bool counts_on_victims =
      room.is_first || now.site.order.backfill != SiteOrder::kConservative;
  const auto is_victim = [&](const Tenant& other) {
    return counts_on_victims && !other.is_leaving && !now.rules.has_guarantee(other) &&
           now.rules.may_preempt(job, room.claim, other);
  };
  return earliest_room_ms(now, room.world, job, is_victim,
                          [&](const World&, const Placement& hosts) {
                            return now.rules.covers(now.world, job, hosts);
                          });
}

// Whether its limits cover hosts that it could get at once if they were idle.
bool has_unreserved_hosts(const Situation& now, const Waiter& job) {
  if (job.reserved_until_ms != now.world.time_ms) return false;
  return !job.may_be_limited ||
         absl::c_any_of(placements(now.world.without_tenants(), job), [&](const Placement& hosts) {
           return now.rules.covers(now.world, job, hosts);
         });
}

// Returns what the start takes from the job, or null.
const char* broken_promise(const Situation& now, const Waiter& job, const OwedRoom& room,
                           const Tenant& started) {
  const int64_t before_ms = promised_ms(now, job, room);
  if (now.exempts(Exemption::kNoTimeLimit, before_ms == kNoTime)) return nullptr;
  World after = now.world;
  for (Tenant& other : after.tenants)
    if (other.is_leaving) other.end_ms = after.time_ms;
  after.tenants.push_back(started);
  const Association* const claim = now.rules.has_guarantee(job)
                                       ? now.rules.claim_of(now.world, job, now.least_size_ppm(job))
                                       : nullptr;
  const auto is_victim = [&](const Tenant& other) {
    return now.rules.may_preempt(job, claim, other);
  };
  const auto is_covered = [&](const World& later, const Placement& hosts) {
    return now.site.order.preempt_for_limits ||
           now.rules.broken_limit(later, job, hosts, 10).empty();
  };
  if (earliest_room_ms(now, after, job, is_victim, is_covered) <= before_ms) return nullptr;
  const auto any_hosts = [](const World&, const Placement&) { return true; };
  if (earliest_room_ms(now, after, job, is_victim, any_hosts) <= before_ms)
    return "uses up a promised limit";
  return now.might_preempt(job) ? "delays a promised preemption" : "breaks a promise";
}

struct Booked {
  std::vector<Blocked> parts;
  uint32_t licenses = 0;
  int64_t start_ms = 0, end_ms = 0;
};

bool is_overbooked_at(const World& world, const std::vector<Booked>& plan, int64_t time_ms) {
  uint32_t licenses = 0;
  std::map<const Machine*, Blocked> sums;
  for (const Booked& one : plan) {
    if (time_ms < one.start_ms || one.end_ms <= time_ms) continue;
    licenses += one.licenses;
    if (licenses > world.licenses) return true;
    for (const Blocked& part : one.parts) {
      Blocked& sum = sums[part.host];
      sum.cpus += part.cpus;
      sum.memory_mb += part.memory_mb;
      sum.gpu_ppm += part.gpu_ppm;
      if (sum.cpus > part.host->cpus || sum.memory_mb > part.host->memory_mb ||
          sum.gpu_ppm > part.host->cards * kOne)
        return true;
    }
  }
  return false;
}

bool can_add(const World& world, std::vector<Booked> plan, const Booked& one) {
  plan.push_back(one);
  return absl::c_none_of(
      plan, [&](const Booked& each) { return is_overbooked_at(world, plan, each.start_ms); });
}

// Whether some plan that gives each of the jobs its earliest time leaves room for `started`.
bool has_plan(const World& idle, const std::vector<Booked>& plan, std::vector<const Waiter*> jobs,
              const Booked& started) {
  if (!can_add(idle, plan, started)) return false;
  if (jobs.empty()) return true;
  const Waiter& job = *jobs.front();
  jobs.erase(jobs.begin());
  std::set<int64_t> times = times_of_ends(idle);
  for (const Booked& one : plan) times.insert(one.end_ms);
  times.erase(kNoTime);
  for (const int64_t time_ms : times) {
    bool fits = false;
    for (const Placement& hosts : placements(idle.at(time_ms), job)) {
      const Booked own{blocked_by(idle, job.spec(), hosts), job.licenses(), time_ms,
                       plus(time_ms, job.longest_ms())};
      if (!can_add(idle, plan, own)) continue;
      fits = true;
      std::vector<Booked> longer = plan;
      longer.push_back(own);
      if (has_plan(idle, longer, jobs, started)) return true;
    }
    if (fits) return false;
  }
  return true;  // the job's time is unknown, and so are the hosts that it leaves to later ones
}

// Whether sums of CPUs, memory and GPUs per host describe the job.
bool is_described_by_sums(const World& world, const Request& job) {
  const bool has_mixed_hosts = absl::c_any_of(world.machines, [](const Machine* host) {
    return host->cards != 0 && host->card_types.front() != host->card_types.back();
  });
  const auto needs_certain_cards = [has_mixed_hosts](const Gres& gres) {
    return gres.fraction_ppm != 0 || gres.name == "shard" ||
           (has_mixed_hosts && gres.name != "gpu");
  };
  return absl::c_none_of(job.spec().gres.get(), needs_certain_cards);
}

bool is_described_by_sums(const Situation& now, const Tenant& started) {
  const auto is_described = [&now](const Request& job) {
    return is_described_by_sums(now.world, job);
  };
  const auto reserves_cpus = [](const Reservation* one) { return one->cpus != 0; };
  return !now.has_pool && absl::c_none_of(now.world.reservations, reserves_cpus) &&
         is_described(started) && absl::c_all_of(now.world.tenants, is_described);
}

bool needs_only_hosts(const Situation& now, const Waiter& job) {
  const JobOptions& options = job.spec().options;
  return is_described_by_sums(now.world, job) && dealt_count_of(job.spec()) == 0 &&
         options.parts.empty() && options.queues.empty() && options.max_nodes == 0 &&
         now.rules.scopes_of(job).empty() && !now.rules.has_guarantee(job) &&
         !now.might_preempt(job);
}

}  // namespace

void check_promises(const Situation& now, const Tenant& started, const Claimants& claimants,
                    Findings* findings) {
  for (const Waiter& job : now.line) {
    if (job.job == started.job && job.queue == started.queue) break;
    if (job.job == started.job) continue;
    const std::optional<OwedRoom> room = room_owed_to(now, job, claimants);
    if (!room || now.exempts(Exemption::kBehindReservation, !has_unreserved_hosts(now, job)))
      continue;
    if (const char* const kind = broken_promise(now, job, *room, started))
      findings->push_back({kind, absl::StrCat("job ", started.id, " passes job ", job.id)});
  }
}

void check_conservative_plan(const Situation& now, const Tenant& started, Findings* findings) {
  constexpr size_t kMostJobs = 4;
  if (now.site.order.backfill != SiteOrder::kConservative ||
      now.exempts(Exemption::kRoomIsMade, now.has_leaving_jobs()))
    return;
  const bool has_sums = is_described_by_sums(now, started);
  std::vector<const Waiter*> jobs;  // once for each task
  for (const Waiter& job : now.line) {
    if (job.usable_hosts.none()) continue;
    if (job.job == started.job ||
        now.exempts(Exemption::kComplexPlan, !has_sums || !needs_only_hosts(now, job)))
      break;
    jobs.insert(jobs.end(), job.job->tasks, &job);
    if (now.exempts(Exemption::kComplexPlan, jobs.size() > kMostJobs)) break;
  }
  jobs.resize(std::min(jobs.size(), kMostJobs));
  const auto booked = [&](const Tenant& one) {
    return Booked{blocked_by(now.world, one.spec(), one.placement), one.licenses(),
                  now.world.time_ms, one.end_ms};
  };
  std::vector<Booked> plan;
  plan.reserve(now.world.tenants.size());
  for (const Tenant& tenant : now.world.tenants) plan.push_back(booked(tenant));
  if (!jobs.empty() && !has_plan(now.world.without_tenants(), plan, jobs, booked(started)))
    findings->push_back({"delays the conservative plan", absl::StrCat("job ", started.id)});
}

}  // namespace xce::planning
