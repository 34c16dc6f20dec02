#include "e2e/fault_sim/system/plan_checks.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/algorithm/container.h"
#include "e2e/planning/preemption_checks.h"
#include "e2e/planning/reason_checks.h"
#include "e2e/planning/start_checks.h"
#include "libxce/codes/gpu_usage.h"

namespace xce::sim {
namespace {

using planning::LineEntry;
using planning::Waiter;

constexpr uint64_t kCheckEvery = kSecond;
constexpr size_t kLongestLine = 8;
// A finding counts once it has lasted this long. The scheduler keeps an outdated reason for 10 s.
constexpr uint64_t kStartsWithin = 4 * kSecond, kReasonsWithin = 13 * kSecond;

using Suspicions = std::map<std::string, uint64_t>;  // with the time for which each may last

planning::Site site_of(const Setup& setup) {
  planning::Site site;
  if (setup.conservative_backfill) site.order.backfill = planning::SiteOrder::kConservative;
  site.order.fair_share = setup.fair_share;
  return site;
}

bool is_on_known_hosts(const planning::World& world, const planning::Tenant& job) {
  return absl::c_all_of(job.placement,
                        [&](const Alloc& alloc) { return world.find(alloc.host) != nullptr; });
}

// The reference has no pauses, epilogs, expedited restarts, segments or limits on time.
bool knows(const Job& job) {
  const JobOptions& options = job.spec.options;
  if (has_hosts(job.state))
    return job.state == JobState::kRunning && job.desired == Desired::kRun &&
           job.attempts->lent_cpus.empty() && !is_completing(job) &&
           job.attempts->paused_at_ms == 0;
  return !(job.spec.recovery->expedite && job.attempt != 0) && options.segment == 0 &&
         options.max_racks_wait_s == 0 && options.reservation.empty();
}

bool knows(const Policy& policy) {
  return policy.topology->block_sizes.empty() && policy.association.quota.max_time_s == 0 &&
         policy.qos.all.max_time_s == 0;
}

bool knows(const planning::Situation& now) {
  const auto is_plain_host = [](const auto& entry) {
    return absl::c_all_of(entry.second.attrs.gres,
                          [](const Gres& gpus) { return gpus.count == kHostGpus; });
  };
  const auto is_plain_tenant = [&](const planning::Tenant& job) {
    return knows(*job.job) && job.end_ms > now.world.time_ms && is_on_known_hosts(now.world, job);
  };
  return now.state.reservations().empty() && absl::c_all_of(now.state.hosts(), is_plain_host) &&
         absl::c_all_of(now.world.tenants, is_plain_tenant) &&
         absl::c_all_of(now.pending, [](const Job* job) { return knows(*job); }) &&
         absl::c_all_of(now.state.policies(),
                        [](const auto& each) { return knows(each.second); }) &&
         absl::c_all_of(now.state.queues(), [](const auto& each) {
           return each.second.active && each.second.max_time_s == 0;
         });
}

// Other pending jobs may or may not be in the scheduler's line.
bool is_surely_in_line(const Waiter& job, int64_t now_ms) {
  constexpr size_t kRestartsWithoutDelay = 2;
  const AttemptLog& log = job.job->attempts;
  return job.spec().dependencies.empty() && job.spec().options->begin_ms < now_ms &&
         log.earlier.size() <= kRestartsWithoutDelay && log.avoided.empty() &&
         log.predecessor == 0 && !job.job->reason.is(code::kWaitingForImexChannel);
}

std::vector<LineEntry> line_of(const std::vector<const Job*>& pending) {
  std::vector<LineEntry> line;
  for (const Job* const job : pending) {
    const std::vector<std::string>& queues = job->spec.options->queues;
    for (const std::string& queue : queues.empty() ? std::vector{job->spec.queue} : queues)
      line.push_back({job->id, queue});
  }
  return line;
}

bool must_start_or_preempt(const planning::Situation& now, const Waiter& job) {
  return planning::must_start(now, job) ||
         (!job.may_be_limited && has_licenses(now.world, job) &&
          absl::c_all_of(now.world.tenants,
                         [&](const planning::Tenant& other) {
                           return now.rules.preemptible_ms(other) < now.world.time_ms;
                         }) &&
          absl::c_none_of(now.line,
                          [&](const Waiter& other) {
                            return other.job != job.job && now.rules.has_guarantee(job) &&
                                   now.rules.has_guarantee(other);
                          }) &&
          planning::preemption_time_ms(now, job) != planning::kNoTime);
}

// Each job is the first and the last of the line once.
Suspicions check_line(const state::State& state, const planning::Site& site,
                      std::vector<LineEntry> line) {
  Suspicions found;
  bool any_first_may_wait = false;
  JobId competitor = 0;
  for (size_t turn = 0; turn < line.size(); ++turn) {
    std::rotate(line.begin(), line.begin() + 1, line.end());
    const planning::Situation now(state, site, line);
    const Waiter &first = now.line.front(), &last = now.line.back();
    if (first.competes()) competitor = first.id;
    const bool must_go_on =
        is_surely_in_line(first, now.world.time_ms) && must_start_or_preempt(now, first);
    any_first_may_wait = any_first_may_wait || (!first.usable_hosts.empty() && !must_go_on);
    if (!is_surely_in_line(last, now.world.time_ms)) continue;
    if (planning::must_start(now, last))
      found[absl::StrCat("job ", last.id, " waits although it could start")] = kStartsWithin;
    const CodedText& reason = last.job->reason;
    if (reason.empty() || (last.spec().options->queues.empty() && !has_true_reason(now, last)))
      found[absl::StrCat("job ", last.id, " has the false reason '", reason.text(), "'")] =
          kReasonsWithin;
  }
  if (competitor != 0 && !any_first_may_wait)
    found[absl::StrCat("neither job ", competitor,
                       " nor another starts or preempts, although each could")] = kStartsWithin;
  return found;
}

Suspicions suspicions_in(Scene& scene) {
  for (const Trouble::Kind kind : {Trouble::kControllers, Trouble::kScheduler, Trouble::kClock,
                                   Trouble::kFailedGpu, Trouble::kWarnedGpu})
    if (scene.troubles.any(kind, "", earlier(scene.world.now(), kStartsWithin))) return {};
  const planning::Site site = site_of(scene.setup);
  const planning::Situation now(scene.state, site, {});
  const std::vector<LineEntry> line = line_of(now.pending);
  if (line.empty() || line.size() > kLongestLine || !knows(now)) return {};
  scene.report.coverage.count(Situation::kPlanChecked);
  return check_line(scene.state, site, line);
}

}  // namespace

void PlanChecks::applied(const Entry& entry, const state::Applied& applied) {
  // After several commands, the state no longer shows the limits that held for each.
  const auto* const starts =
      entry.commands.size() == 1 ? std::get_if<Dispatches>(&entry.commands[0].op) : nullptr;
  if (starts == nullptr || !applied.repeated.empty() || applied.results[0].status != 0) return;
  for (size_t i = 0; i < starts->items.size(); ++i)
    if (applied.results[0].item_status[i] == 0) check_start(starts->items[i].job);
}

void PlanChecks::check_start(JobId id) {
  const planning::Site site = site_of(scene_.setup);
  planning::Situation now(scene_.state, site, {});
  std::vector<planning::Tenant>& running = now.world.tenants;
  const auto found =
      absl::c_find_if(running, [id](const planning::Tenant& job) { return job.id == id; });
  // An administrator can move a running job under a limit, or extend it, unknown to the scheduler.
  const auto is_counted_as_it_is = [&](const planning::Tenant& job) {
    return is_on_known_hosts(now.world, job) && !scene_.history.jobs.at(job.id).touched_by_admin &&
           !job.spec().options->exclusive_racks;
  };
  if (found == running.end() || !absl::c_all_of(running, is_counted_as_it_is)) return;
  const planning::Tenant started = *found;
  running.erase(found);
  planning::Findings found_wrong;
  planning::check_limits(now, started, &found_wrong);
  for (const planning::Finding& wrong : found_wrong)
    scene_.findings.broken(Rule::kPlan, wrong.kind, ": ", wrong.details);
}

void PlanChecks::check_pending_jobs() {
  const uint64_t now = scene_.world.now();
  if (!scene_.setup.pools.empty() || now < next_check_) return;
  next_check_ = now + kCheckEvery;
  const std::map<std::string, uint64_t> before = std::exchange(found_since_, {});
  for (const auto& [text, patience] : suspicions_in(scene_)) {
    const auto known = before.find(text);
    const uint64_t since = found_since_[text] = known == before.end() ? now : known->second;
    if (now - since > patience) scene_.findings.broken(Rule::kPlan, text);
  }
}

}  // namespace xce::sim
