#include "e2e/sim/planning/start_checks.h"

#include <algorithm>
#include <deque>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace xce::planning {
namespace {

// Until when the job is sure not to start, so that others may backfill.
int64_t backfill_until_ms(const Situation& now, const Waiter& job) {
  constexpr int64_t kWithoutDateMs = 3'600'000;
  if (now.has_pool || now.might_preempt(job)) return job.reserved_until_ms;
  Request shortest = job;
  shortest.shortened_ms = int64_t{job.spec().options->min_time_s} * 1000;
  const int64_t start_ms = earliest_start_ms(now.world, shortest);
  if (start_ms != kNoTime) return start_ms;
  // If its reservation would be over by then, it can only hope that other jobs end early.
  return job.spec().options->reservation.empty()
             ? std::max(job.reserved_until_ms, now.world.time_ms + kWithoutDateMs)
             : job.reserved_until_ms;
}

// Whether a limit that they share would refuse `other` on some hosts once the job runs.
bool may_use_up_a_limit(const Situation& now, const Waiter& job, const Placement& placement,
                        const Waiter& other) {
  if (!now.rules.share_a_limit(other, job)) return false;
  World after = now.with_pool;
  after.tenants.push_back({job, placement});
  return absl::c_any_of(placements(after.without_tenants().without_reservations(), other),
                        [&](const Placement& hosts) {
                          return !now.rules.broken_limit(after, other, hosts, -10).empty();
                        }) ||
         !other.spec().options->reservation.empty();
}

bool may_delay_an_earlier_job(const Situation& now, const Waiter& job, int64_t end_ms,
                              const Placement& placement) {
  const HostSet blocked = hosts_blocked_by(now.world, job.spec(), placement);
  for (const Waiter& other : now.line) {
    if (&other == &job) break;
    if (!other.competes()) continue;
    if (now.site.order.backfill == SiteOrder::kNone) return true;
    const bool overlaps = (blocked & other.usable_hosts).any();
    const bool competes = overlaps || (other.reserved_until_ms == now.world.time_ms &&
                                       may_use_up_a_limit(now, job, placement, other));
    if (competes && (end_ms == kNoTime || end_ms > backfill_until_ms(now, other))) return true;
  }
  return false;
}

// Says which of the earlier jobs is the likely cause.
const char* idle_kind(const Situation& now, const Waiter& job) {
  for (const Waiter& other : now.line) {
    if (&other == &job) break;
    if (!other.spec().options->reservation.empty() && other.usable_hosts.none())
      return "idle behind a job for a future reservation";
    if (other.usable_hosts.none() || other.reserved_until_ms == now.world.time_ms) continue;
    return now.rules.share_a_limit(other, job) ? "limit kept for a job behind a reservation"
                                               : "idle behind a job that a reservation excludes";
  }
  return "idle";
}

bool is_surely_eligible(const Situation& now, const Job& job) {
  constexpr size_t kPreemptionsWithoutDelay = 2;
  return job.spec.dependencies.empty() && job.spec.options->begin_ms <= now.world.time_ms &&
         job.attempts->earlier.size() <= kPreemptionsWithoutDelay;
}

// Whether only its arrival, or a guarantee, orders the job relative to the other one.
bool is_later_of_same_kind(const Request& job, const Request& other) {
  const JobSpec &a = job.spec(), &b = other.spec();
  return job.id > other.id && job.queue == other.queue && a.account == b.account &&
         a.user == b.user && a.priority == b.priority && a.options->qos == b.options->qos &&
         a.options->reservation == b.options->reservation;
}

// Whether the job needs only hosts that are free now, or are booting for it. With `takes_spare`, it
// also gets those that are booting for a job that has started elsewhere.
bool awaits_its_hosts(const Situation& now, const Waiter& job, World world, bool takes_spare) {
  const auto has_started = [&now](JobId id) {
    return absl::c_any_of(now.world.tenants, [id](const Tenant& each) { return each.id == id; });
  };
  std::deque<Machine> booting;
  for (const auto& [name, host] : now.state.hosts()) {
    const Instance& instance = host.instance_of_pool;
    if (!instance.starting()) continue;
    const bool is_spare =
        has_started(instance.for_job != 0 ? instance.for_job : instance.owner_job);
    if (instance.for_job != job.id && !(takes_spare && is_spare)) continue;
    world.machines.push_back(&booting.emplace_back(machine_of(host.attrs, host.location)));
  }
  return !booting.empty() && has_licenses(world, job) && !placements(world, job).empty();
}

bool is_within_limits(const Situation& now, const World& world, const Waiter& job) {
  return absl::c_any_of(placements(world, job), [&](const Placement& placement) {
    return now.rules.broken_limit(world, job, placement, 10).empty();
  });
}

// `request` is the job, possibly with a shorter time limit.
bool must_start_as(const Situation& now, const Waiter& job, const Request& request) {
  if (now.exempts(Exemption::kNotExamined, !job.is_examined) || !has_licenses(now.world, job))
    return false;
  const int64_t end_ms = plus(now.world.time_ms, request.longest_ms());
  const auto is_allowed = [&](const Placement& placement) {
    return now.rules.covers(now.world, job, placement) &&
           !now.exempts(Exemption::kKeptLimit, now.may_be_kept_from(job)) &&
           !now.exempts(Exemption::kPromisedHosts,
                        may_delay_an_earlier_job(now, job, end_ms, placement));
  };
  return absl::c_any_of(placements(now.world, request), is_allowed);
}

}  // namespace

bool must_start(const Situation& now, const Waiter& job) { return must_start_as(now, job, job); }

void check_nothing_can_start(const Situation& now, Findings* findings) {
  // See PreemptionChecks::check_owed_room() for the hosts that no job is leaving.
  if (now.exempts(Exemption::kRoomIsMade, now.has_leaving_jobs())) return;
  for (const Waiter& job : now.line) {
    Request shortest = job;
    shortest.shortened_ms = int64_t{job.spec().options->min_time_s} * 1000;
    const bool fits = must_start(now, job);
    if (!fits && (shortest.shortened_ms == 0 || !must_start_as(now, job, shortest))) continue;
    return findings->push_back({fits ? idle_kind(now, job) : "idle beside a shorter gap",
                                absl::StrCat("job ", job.id, " could start")});
  }
}

void check_none_is_left(const Situation& now, Findings* findings) {
  for (const Waiter& job : now.line) {
    if (must_start(now, job)) return findings->push_back({"starves", absl::StrCat("job ", job.id)});
  }
}

void check_line(const Situation& now, Findings* findings) {
  for (const Job* const job : now.pending)
    if (is_surely_eligible(now, *job) && now.waiter(job->id) == nullptr)
      findings->push_back({"missing from the line", absl::StrCat("job ", job->id)});
}

void check_limits(const Situation& now, const Tenant& started, Findings* findings,
                  int64_t charged_s) {
  const std::string scope =
      now.rules.broken_limit(now.world, started, started.placement, 10 + charged_s);
  if (!scope.empty())
    findings->push_back({"limit exceeded", absl::StrCat("job ", started.id, " in ", scope)});
}

void check_kept_limits(const Situation& now, const Tenant& started, Findings* findings) {
  const SiteOrder& order = now.site.order;
  constexpr int64_t kSlackS = 1'000'000'000;  // no part of a budget is kept
  // It is the first that can keep a limit.
  const auto large = absl::c_find_if(now.line, [&](const Waiter& job) {
    return job.job != started.job && now.rules.share_a_limit(job, started);
  });
  if (large == now.line.end() || !large->is_examined || !large->is_limited ||
      !now.is_surely_overdue(*large) || large->reserved_until_ms != now.world.time_ms ||
      !(now.waiter(started.id) > &*large ||
        (!order.has_weights() && !order.smallest_first && is_later_of_same_kind(started, *large))))
    return;
  const auto keeps_its_limit = [&](const Waiter& other) {
    return &other < &*large && other.usable_hosts.any() && now.is_maybe_overdue(other) &&
           now.rules.share_a_limit(other, *large);
  };
  if (now.exempts(Exemption::kKeptLimit, absl::c_any_of(now.line, keeps_its_limit))) return;
  // An overdue job keeps its own part from one that passes it only by a guarantee.
  if (now.exempts(Exemption::kKeptLimit, now.rules.has_guarantee(*large) &&
                                             now.is_maybe_overdue(started) &&
                                             started.queue->priority >= large->queue->priority &&
                                             !is_later_of_same_kind(started, *large)))
    return;
  const World idle = now.world.without_tenants();
  World kept = now.world;
  bool could_run = false;
  for (const Placement& hosts : placements(idle, *large)) {
    if (!now.rules.covers(idle, *large, hosts)) continue;
    kept.tenants.push_back({*large, hosts});
    const std::string scope = now.rules.broken_limit(kept, started, started.placement, kSlackS);
    if (scope.empty() || scope != now.rules.broken_limit(now.world, *large, hosts, kSlackS)) return;
    kept.tenants.pop_back();
    could_run = true;
  }
  if (could_run)
    findings->push_back({"takes an overdue job's part of a limit",
                         absl::StrCat("job ", started.id, " passes job ", large->id)});
}

void check_passing(const Situation& now, const Tenant& started, Findings* findings) {
  int64_t horizon_ms = 0;
  const Waiter* const first = now.first_for_hosts(&horizon_ms);
  if (first == nullptr || first->job == started.job ||
      now.exempts(Exemption::kRoomIsMade, now.has_leaving_jobs()))
    return;
  for (const Waiter* job = now.line.data(); job != first; ++job)
    if (job->job == started.job) return;
  std::string who = absl::StrCat("job ", started.id, " passes job ", first->id, " in the line");
  for (const Waiter& job : now.line) absl::StrAppend(&who, " ", job.id);
  World after = now.world;
  after.tenants.push_back(started);
  // A new scheduler does not know in its first round which hosts go with those of a pool.
  if (horizon_ms == kNoTime && now.world.time_ms != now.site.restart_ms &&
      !now.might_preempt(*first) && awaits_its_hosts(now, *first, now.world, false) &&
      !awaits_its_hosts(now, *first, after, true))
    return findings->push_back({"hosts of a pool are taken from their job", who});
  const int64_t promised_ms = earliest_start_ms(now.world, *first);
  if (now.exempts(Exemption::kNoTimeLimit, promised_ms == kNoTime) ||
      now.exempts(Exemption::kBehindReservation,
                  horizon_ms != kNoTime && plus(promised_ms, first->longest_ms()) > horizon_ms))
    return;
  if (promised_ms == now.world.time_ms) return findings->push_back({"passes a job that fits", who});
  if (now.might_preempt(*first)) return;  // see check_promises()
  if (now.site.order.backfill == SiteOrder::kNone) return findings->push_back({"backfills", who});
  if (earliest_start_ms(after, *first) > promised_ms) {
    findings->push_back(
        {horizon_ms == kNoTime ? "delays the first job" : "delays a job behind a distant promise",
         who});
  } else if (!is_within_limits(now, after.at(promised_ms), *first) &&
             !now.exempts(Exemption::kBehindReservation,
                          placements(now.world.without_tenants(), *first).empty())) {
    findings->push_back({"uses up the first job's limit", who});
  }
}

}  // namespace xce::planning
