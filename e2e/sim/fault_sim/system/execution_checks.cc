#include "e2e/sim/fault_sim/system/execution_checks.h"

#include "e2e/sim/fault_sim/system/job_maker.h"

namespace xce::sim {
namespace {

constexpr uint64_t kMomentAfterThaw = 200 * kMs;
constexpr uint64_t kOverdueLease = 10 * kSecond;  // of a step past its job's time limit

// A dependency does not keep its job from being requeued.
void check_dependencies(Scene& scene, const AttemptFacts& attempt) {
  if (scene.history.jobs.at(attempt.job).released_early) return;
  for (const Dependency& dependency : attempt.spec.dependencies) {
    const auto target = scene.history.jobs.find(dependency.job);
    if (dependency.kind == DependencyKind::kAfter || target == scene.history.jobs.end() ||
        !is_ended(target->second.record.state) || target->second.attempts.empty())
      continue;
    const AttemptFacts& last = target->second.attempts.rbegin()->second;
    const Execution* const other = last.any_alive();
    if (last.released < attempt.placed && other != nullptr && other->running())
      scene.findings.broken(Rule::kSuccessor, "job ", attempt.job, " starts while job ",
                            dependency.job, ", on which it depends, still runs on ", other->host);
  }
}

// By a clock that runs 10% fast. A wrong clock can shorten the limit that a step inherits.
bool may_be_overdue(const Scene& scene, const AttemptFacts& attempt) {
  return attempt.shortest_limit_s != 0 &&
         (scene.world.now() - attempt.placed >= attempt.shortest_limit_s * kSecond / 11 * 10 ||
          scene.troubles.any(Trouble::kClock, "", 0));
}

}  // namespace

const AttemptFacts* ExecutionChecks::replacement_of(const AttemptFacts& attempt) const {
  for (const auto& [number, other] : scene_.history.jobs.at(attempt.job).attempts)
    if (number > attempt.number && !other.executions.empty()) return &other;
  return nullptr;
}

void ExecutionChecks::started(const AttemptFacts& attempt, const Execution& execution) {
  for (const Execution& other : attempt.executions)
    if (&other != &execution && other.record == execution.record)
      scene_.findings.broken(Rule::kStartsOnce, execution.is_step ? "a step of " : "",
                             attempt.name(), " starts a second time on ", execution.host);
  if (const AttemptFacts* const later = replacement_of(attempt))
    scene_.findings.broken(Rule::kOverlap, attempt.name(), " starts on ", execution.host,
                           " after attempt ", later->number, " has started");
  for (const auto& [number, old] : scene_.history.jobs.at(attempt.job).attempts) {
    if (number >= attempt.number) continue;
    for (const Execution& other : old.executions)
      if (other.running())
        scene_.findings.broken(Rule::kOverlap, attempt.name(), " starts while attempt ", number,
                               " still runs on ", other.host);
  }
  if (!execution.is_step) check_dependencies(scene_, attempt);
  const bool singleton = attempt.spec.name == kSingletonName;
  if (attempt.spec.options->calendar.empty() && !singleton) return;
  const JobFacts& own = scene_.history.jobs.at(attempt.job);
  if (own.released_early) return;
  for (const auto& [id, job] : scene_.history.jobs) {
    const JobSpec& spec = job.record.spec;
    if (id >= attempt.job || spec.name != attempt.spec.name || spec.user != attempt.spec.user)
      continue;
    if (own.record.array_id != 0 && job.record.array_id == own.record.array_id) continue;
    for (const auto& [number, old] : job.attempts) {
      // A singleton does not keep an earlier job from being requeued.
      if (singleton && old.placed >= attempt.placed) continue;
      if (const Execution* const other = old.any_alive(); other != nullptr && other->running())
        scene_.findings.broken(Rule::kSuccessor, "job ", attempt.job,
                               " starts while its previous run, ", "job ", id, ", still runs on ",
                               other->host);
    }
  }
}

void ExecutionChecks::stopped(const AttemptFacts& attempt, const Execution& execution) {
  const uint64_t now = scene_.world.now();
  if (attempt.suspended || attempt.released != 0 || attempt.stop_ordered != 0 ||
      scene_.troubles.any(Trouble::kSilent, execution.host, now) ||
      scene_.troubles.disk_hung(execution.host, now))
    return;
  for (const Silence& silence : scene_.troubles.silences(execution.host, now)) {
    if (attempt.spec.recovery->expedite && silence.length != 0) return;
    if (execution.is_step && may_be_overdue(scene_, attempt) && silence.may_outlast(kOverdueLease))
      return;
    if (attempt.spec.requeue && silence.may_outlast(scene_.setup.lease_ms * kMs)) return;
  }
  scene_.findings.broken(Rule::kHealthyJob, attempt.name(), " is paused on ", execution.host,
                         " although that host can reach the controllers");
}

// The processes of a frozen host may run for a moment after it wakes up.
void ExecutionChecks::continued(const AttemptFacts& attempt, const Execution& execution) {
  if (!execution.is_step && attempt.spec.requeue && !attempt.spec.recovery->expedite &&
      !attempt.suspended && attempt.released == 0 && attempt.stop_ordered == 0 &&
      !scene_.troubles.any(Trouble::kSilent, execution.host, execution.started))
    scene_.report.coverage.count(Situation::kOutlivedLease);
  scene_.world.after(kMomentAfterThaw, [this, &attempt, &execution] {
    const AttemptFacts* const later = replacement_of(attempt);
    if (later != nullptr && execution.running())
      scene_.findings.broken(Rule::kOverlap, attempt.name(), " keeps running on ", execution.host,
                             " beside attempt ", later->number);
  });
}

void ExecutionChecks::handles_signal(const AttemptFacts& attempt, const Execution& execution,
                                     int number) {
  if (const AttemptFacts* const later = replacement_of(attempt))
    scene_.findings.broken(Rule::kStaleSignal, attempt.name(), " runs its handler of signal ",
                           number, " on ", execution.host, " after attempt ", later->number,
                           " has started");
}

}  // namespace xce::sim
