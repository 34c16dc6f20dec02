#include "e2e/sim/fault_sim/system/plan_checks.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/algorithm/container.h"
#include "e2e/sim/fault_sim/system/admission_checks.h"
#include "e2e/sim/planning/preemption_checks.h"
#include "e2e/sim/planning/reason_checks.h"
#include "e2e/sim/planning/start_checks.h"
#include "model/codes/gpu_usage.h"
#include "model/types/job_queues.h"

namespace xce::sim {
namespace {

using planning::LineEntry;
using planning::Waiter;

constexpr uint64_t kCheckEvery = kSecond;
constexpr size_t kLongestLine = 8;
// A finding counts once it has lasted this long. The scheduler keeps an outdated reason for 10 s.
constexpr uint64_t kStartsWithin = 4 * kSecond, kReasonsWithin = 13 * kSecond;
constexpr uint64_t kLineAfter = 300 * kMs, kQuietFor = 600 * kMs;
constexpr int64_t kClockSlackMs = 2000;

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

// The reference has no pauses, epilogs, expedited restarts, segments, limits on time, inherited
// limits, withdrawn access, or reservations that repeat.
bool knows(const Job& job) {
  const JobOptions& options = job.spec.options;
  if (has_hosts(job.state))
    return job.state == JobState::kRunning && job.desired == Desired::kRun &&
           job.attempts->lent_cpus.empty() && !is_completing(job) &&
           job.attempts->paused_at_ms == 0;
  return !(job.spec.recovery->expedite && job.attempt != 0) && options.segment == 0 &&
         options.max_racks_wait_s == 0;
}

bool knows(const Policy& policy) {
  return policy.topology->block_sizes.empty() && policy.association.quota.max_time_s == 0 &&
         policy.qos.all.max_time_s == 0 && policy.association.user_defaults.empty() &&
         policy.association.job_budgets.empty() &&
         absl::c_all_of(policy.association.queue_limits,
                        [](const QueueQuota& entry) { return entry.quota.max_time_s == 0; });
}

bool knows(const planning::Situation& now) {
  const auto is_plain_host = [](const auto& entry) {
    return absl::c_all_of(entry.second.attrs.gres,
                          [](const Gres& gpus) { return gpus.count == kHostGpus; });
  };
  const auto is_plain_tenant = [&](const planning::Tenant& job) {
    return knows(*job.job) && job.end_ms > now.world.time_ms && is_on_known_hosts(now.world, job);
  };
  const auto is_plain_reservation = [](const Reservation* one) {
    return !one->all_hosts && one->repeat == Repetition::kNone;
  };
  return absl::c_all_of(now.world.reservations, is_plain_reservation) &&
         absl::c_all_of(now.state.hosts(), is_plain_host) &&
         absl::c_all_of(now.world.tenants, is_plain_tenant) &&
         absl::c_all_of(now.pending, [](const Job* job) { return knows(*job); }) &&
         absl::c_all_of(now.state.policies(),
                        [](const auto& each) { return knows(each.second); }) &&
         absl::c_all_of(now.state.queues(), [&now](const auto& each) {
           const Queue& queue = each.second;
           return queue.active && queue.max_time_s == 0 &&
                  absl::c_none_of(now.pending, [&queue](const Job* job) {
                    return is_in_queue(*job, queue.name) && excludes(queue, job->spec);
                  });
         });
}

// Other pending jobs may or may not be in the scheduler's line.
bool is_surely_in_line(const Job& job, int64_t now_ms) {
  constexpr size_t kRestartsWithoutDelay = 2;
  const AttemptLog& log = job.attempts;
  return job.spec.dependencies.empty() && job.spec.options->begin_ms < now_ms &&
         log.earlier.size() <= kRestartsWithoutDelay && log.avoided.empty() &&
         log.predecessor == 0 && !job.reason.is(code::kWaitingForImexChannel);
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

// A job may wait for a host that has yet to join the primary, and keep other hosts meanwhile.
bool is_calm(const Scene& scene) {
  if (scene.awaited_hosts != 0) return false;
  return absl::c_none_of(std::array{Trouble::kControllers, Trouble::kScheduler, Trouble::kClock,
                                    Trouble::kFailedGpu, Trouble::kWarnedGpu},
                         [&](Trouble::Kind kind) {
                           return scene.troubles.any(kind, "",
                                                     earlier(scene.world.now(), kStartsWithin));
                         });
}

bool is_known_line(const state::State& state, const std::vector<LineEntry>& line) {
  return !line.empty() && line.size() <= kLongestLine &&
         absl::c_all_of(line, [&](const LineEntry& entry) {
           return state.job(entry.id) != nullptr && state.queues().count(entry.queue) != 0;
         });
}

void add_missing_jobs(const planning::Situation& now, Suspicions* found) {
  for (const Job* const job : now.pending)
    if (is_surely_in_line(*job, now.world.time_ms) && now.waiter(job->id) == nullptr)
      (*found)[absl::StrCat("job ", job->id, " is missing from the line")] = kStartsWithin;
}

Suspicions suspicions_in(Scene& scene, const std::vector<LineEntry>& line) {
  if (!is_calm(scene) || (!line.empty() && !is_known_line(scene.state, line))) return {};
  const planning::Site site = site_of(scene.setup);
  if (!knows(planning::Situation(scene.state, site, {}))) return {};
  const planning::Situation now(scene.state, site, line);
  Suspicions found;
  add_missing_jobs(now, &found);
  if (line.empty()) return found;
  Coverage& coverage = scene.report.coverage;
  coverage.count(now.has_pool ? Situation::kPoolPlanChecked : Situation::kPlanChecked);
  if (!now.world.reservations.empty()) coverage.count(Situation::kReservedPlanChecked);
  for (const Waiter& job : now.line) {
    if (!is_surely_in_line(*job.job, now.world.time_ms)) continue;
    if (planning::must_start(now, job))
      found[absl::StrCat("job ", job.id, " waits although it could start")] = kStartsWithin;
    const CodedText& reason = job.job->reason;
    if (reason.empty() || (job.spec().options->queues.empty() && !has_true_reason(now, job)))
      found[absl::StrCat("job ", job.id, " has the false reason '", reason.text(), "'")] =
          kReasonsWithin;
  }
  int64_t horizon_ms = 0;
  const Waiter* const first = now.first_for_hosts(&horizon_ms);
  if (first != nullptr && horizon_ms == planning::kNoTime &&
      is_surely_in_line(*first->job, now.world.time_ms) && must_start_or_preempt(now, *first))
    found[absl::StrCat("job ", first->id, " neither starts nor preempts")] = kStartsWithin;
  return found;
}

// Reports of jobs that have started, and the scheduler's reasons, change nothing for other jobs.
bool changes_plan(const Entry& entry, const state::Applied& applied) {
  const auto only_informs = [](const Command& command) {
    if (const auto* const notify = std::get_if<Notify>(&command.op))
      return absl::c_all_of(notify->items,
                            [](const Report& report) { return report.kind == NotifyKind::kStart; });
    return std::holds_alternative<PendReasons>(command.op);
  };
  return !applied.events.empty() && !absl::c_all_of(entry.commands, only_informs);
}

}  // namespace

// Returns the most that the entry has added to a budget's usage. A start charges the time for which
// its host has booted, and that may exceed the budget.
int64_t PlanChecks::take_charges(const state::Applied& applied) {
  int64_t most_s = 0;
  for (const Event& event : applied.events) {
    const auto* const policy = std::get_if<Policy>(&event);
    if (policy == nullptr || !policy->association.user.empty()) continue;
    for (const TimeUsed& used : policy->association.used) {
      const auto seconds = static_cast<int64_t>(used.seconds);
      int64_t& known_s = used_s_[{policy->association.account, used.resource}];
      most_s = std::max(most_s, seconds - std::exchange(known_s, seconds));
    }
  }
  return most_s;
}

void PlanChecks::applied(const Entry& entry, const state::Applied& applied) {
  const int64_t charged_s = take_charges(applied);
  // After several commands, the state no longer shows the limits that held for each.
  const auto* const starts =
      entry.commands.size() == 1 ? std::get_if<Dispatches>(&entry.commands[0].op) : nullptr;
  if (starts != nullptr && applied.repeated.empty() && applied.results[0].status == 0) {
    const std::vector<int32_t>& statuses = applied.results[0].item_status;
    for (size_t i = 0; i < starts->items.size(); ++i)
      if (statuses[i] == 0) check_start(starts->items[i].job, charged_s);
    if (absl::c_all_of(statuses, [](int32_t status) { return status == 0; })) check_order(*starts);
    for (const Eviction& eviction : starts->evictions) preemptors_.insert(eviction.for_job);
  }
  if (!changes_plan(entry, applied)) return check_reasons_settle(entry, applied);
  reason_writes_.clear();
  changes_ = {scene_.world.now(), changes_[0]};
  // A submission's place in the line is known once the scheduler has heard of it.
  scene_.world.after(kLineAfter, [this] { line_ = present_line(); });
  line_before_change_ = line_;
}

// An idle cluster must not fill its log with reasons that replace each other.
void PlanChecks::check_reasons_settle(const Entry& entry, const state::Applied& applied) {
  constexpr int kMaxWrites = 5;  // failovers and the passing of time can repeat a reason
  for (size_t i = 0; i < entry.commands.size(); ++i) {
    const auto* const reasons = std::get_if<PendReasons>(&entry.commands[i].op);
    if (reasons == nullptr || absl::c_linear_search(applied.repeated, i)) continue;
    for (const PendReason& item : reasons->items)
      if (++reason_writes_[{item.job, item.reason.text()}] > kMaxWrites)
        scene_.findings.broken(Rule::kPlan, "job ", item.job, " keeps getting the reason '",
                               item.reason.text(), "' although nothing changes");
  }
}

std::vector<LineEntry> PlanChecks::present_line() const {
  std::vector<LineEntry> line;
  for (const auto& scheduler : schedulers_)
    if (scheduler->name() == scene_.state.scheduler().name)
      for (auto& [id, queue] : scheduler->line(scene_.state.now_ms()))
        line.push_back({id, std::move(queue)});
  return line;
}

void PlanChecks::check_order(const Dispatches& decisions) {
  const planning::Site site = site_of(scene_.setup);
  if (!is_calm(scene_) || changes_[1] + kQuietFor > changes_[0] || site.order.fair_share ||
      decisions.items.size() + std::min<size_t>(decisions.evictions.size(), 1) != 1)
    return;
  const JobId id =
      decisions.items.empty() ? decisions.evictions[0].for_job : decisions.items[0].job;
  // After a start, the job is missing from the scheduler's line.
  const std::vector<LineEntry> line =
      decisions.items.empty() ? present_line() : line_before_change_;
  if (!is_known_line(scene_.state, line)) return;
  planning::Situation now(scene_.state, site, {});
  std::vector<planning::Tenant>& running = now.world.tenants;
  if (!absl::c_all_of(running, [&](const auto& job) { return is_on_known_hosts(now.world, job); }))
    return;
  std::optional<planning::Tenant> started;
  if (const auto own = absl::c_find_if(running, [id](const auto& job) { return job.id == id; });
      own != running.end()) {
    started = *own;
    running.erase(own);
  }
  std::vector<Job> victims_before;
  victims_before.reserve(running.size());
  for (planning::Tenant& tenant : running) {
    if (absl::c_none_of(decisions.evictions, [&](const auto& one) { return one.job == tenant.id; }))
      continue;
    victims_before.push_back(*tenant.job);
    victims_before.back().desired = Desired::kRun;
    tenant.job = &victims_before.back();
    tenant.is_leaving = false;
  }
  now.set_line(line);
  const auto is_as_in_line = [&](const Waiter& job) {
    const bool is_plain = is_surely_in_line(*job.job, now.world.time_ms) &&
                          !now.rules.has_guarantee(job) &&
                          scene_.history.jobs.at(job.id).changed + kQuietFor <= changes_[0];
    return (job.id == id || job.job->state == JobState::kPending) && (!started || is_plain);
  };
  const auto is_in_line = [&](const Job* job) { return now.waiter(job->id) != nullptr; };
  if (!knows(now) || now.waiter(id) == nullptr || !absl::c_all_of(now.line, is_as_in_line) ||
      !absl::c_all_of(now.pending, is_in_line))
    return;
  planning::Findings found;
  if (!started) {
    scene_.report.coverage.count(Situation::kOrderChecked);
    planning::PreemptionChecks checks(&found);
    // The first job's victims can bring another job's account back within its guarantee.
    std::vector<Eviction> first;
    for (const Eviction& eviction : decisions.evictions)
      if (eviction.for_job == id) first.push_back(eviction);
    checks.check_rights(now, first);
    checks.check_victims(now, decisions.evictions);
  } else if (!now.might_preempt(*started) && preemptors_.count(id) == 0 &&
             !started->spec().recovery->expedite) {
    scene_.report.coverage.count(Situation::kOrderChecked);
    // The scheduler decided a little earlier, and counts time limits from the jobs' starts.
    if (started->end_ms != planning::kNoTime) started->end_ms -= kClockSlackMs;
    planning::check_passing(now, *started, &found);
  }
  for (const planning::Finding& wrong : found)
    scene_.findings.broken(Rule::kPlan, wrong.kind, ": ", wrong.details);
}

void PlanChecks::check_start(JobId id, int64_t charged_s) {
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
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): the next line erases it
  const planning::Tenant started = *found;
  running.erase(found);
  planning::Findings found_wrong;
  planning::check_limits(now, started, &found_wrong, charged_s);
  for (const planning::Finding& wrong : found_wrong)
    scene_.findings.broken(Rule::kPlan, wrong.kind, ": ", wrong.details);
}

void PlanChecks::check_pending_jobs() {
  const uint64_t now = scene_.world.now();
  if (now < next_check_) return;
  next_check_ = now + kCheckEvery;
  const std::map<std::string, uint64_t> before = std::exchange(found_since_, {});
  for (const auto& [text, patience] : suspicions_in(scene_, present_line())) {
    const auto known = before.find(text);
    const uint64_t since = found_since_[text] = known == before.end() ? now : known->second;
    if (now - since > patience) scene_.findings.broken(Rule::kPlan, text);
  }
}

}  // namespace xce::sim
