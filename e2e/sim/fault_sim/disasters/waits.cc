#include "e2e/sim/fault_sim/disasters/waits.h"

#include <algorithm>

namespace xce::sim::disasters {
namespace {

// For a daemon to notice something and act on it, including an epilog and a grace period.
constexpr uint64_t kReactionTime = 15 * kSecond;

// A new data directory does not prove that the old processes have stopped. The controllers wait for
// the lease as for a lost host, and each new primary waits again.
uint64_t time_to_settle(const Scene& scene, const Placement* placement) {
  constexpr uint64_t kFenceTime = 13 * kSecond;
  const bool lost_host = placement != nullptr && placement->lost_host;
  return kReactionTime + (lost_host ? scene.plan.lease_ms * kMs + kFenceTime : 0);
}

// After a restore, a host whose lease has expired waits for the leases of the lost cluster.
uint64_t time_to_renew(const Scene& scene) {
  return scene.restored ? scene.plan.lease_ms * kMs / 10 * 11 + 500 * kMs : 0;
}

// The sum of the steps back that a calendar waits out: those of a minute or less. A larger one
// looks like that if time has passed which no controller could measure.
uint64_t repeated_time(const Scene& scene) {
  uint64_t unmeasured = 0, sum = 0;
  for (const Outage& outage : scene.outages) {
    const uint64_t until = std::min(outage.until, scene.world.now());
    if (scene.restored)
      unmeasured = std::max(unmeasured, until);  // the most that a backup can have aged
    else if (outage.power_cut)
      unmeasured += until - outage.from;
  }
  for (const uint64_t step : scene.step_back_sizes)
    if (step <= 60 * kSecond + unmeasured) sum += step;
  return sum;
}

bool can_never_be_met(const state::State& state, const Dependency& dependency) {
  const Job* const other = state.job(dependency.job);
  return other == nullptr || (is_ended(other->state) && other->state != JobState::kCompleted);
}

bool runs_in(const Cluster& cluster, const Placement& placement) {
  const Job* const job = cluster.state().job(placement.job);
  return job != nullptr && job->spec.name == placement.spec.name &&
         job->attempt == placement.number && has_hosts(job->state);
}

// A worker that has joined empty controllers cannot tell which cluster is the stale one, so it
// keeps out of the other until its jobs have ended. Until then, that cluster has no news of the
// host.
bool has_absent_worker(Scene& scene, const Job& job) {
  if (!scene.cluster->is_genuine()) return false;
  const std::vector<std::string> hosts = job.allocs.hosts();
  for (const Placement* const placement : scene.facts.placements())
    for (const Execution& execution : placement->executions)
      if (placement->of_empty_cluster && execution.alive() &&
          std::count(hosts.begin(), hosts.end(), execution.host) != 0)
        return true;
  return false;
}

}  // namespace

void Waits::holds(Rule rule, const std::string& what, uint64_t limit) {
  const auto known = before_.find(what);
  const uint64_t now = scene_.world.now();
  const uint64_t since = since_[what] = known == before_.end() ? now : known->second;
  if (now - since < limit) return;
  scene_.findings.broken(rule, what, " for ", limit / kSecond, " s");
  since_.erase(what);
}

bool Waits::any_since(uint64_t time) const {
  return std::any_of(since_.begin(), since_.end(),
                     [time](const auto& wait) { return wait.second < time; });
}

void Waits::check() {
  before_ = std::exchange(since_, {});
  if (!scene_.calm()) return;
  for (const auto& [id, job] : scene_.cluster->records) {
    if (has_hosts(job.state)) check_running(job);
    if (job.state == JobState::kPending && !job.spec.step) check_pending(job);
  }
  for (const Placement* const placement : scene_.facts.placements()) {
    const Execution* const script = placement->script();
    // The worker of a new data directory cannot signal the old one's jobs; it kills them.
    if (script != nullptr && script->running() && script->owed_signal && !placement->lost_host)
      holds(Rule::kSignals, placement->name() + " does not get its signal", kReactionTime / 3);
    // For the jobs of empty controllers, see has_absent_worker().
    if (placement->alive() && !placement->of_empty_cluster && !runs_in(*scene_.cluster, *placement))
      holds(Rule::kStrayProcess, placement->name() + " runs unknown to the cluster",
            time_to_settle(scene_, placement));
  }
}

void Waits::check_running(const Job& job) {
  if (has_absent_worker(scene_, job) || awaits_resume(job)) return;
  const Placement* const placement = scene_.facts.placement_of(job);
  if (placement != nullptr)
    for (const Execution& execution : placement->executions)
      if (execution.running() && execution.record == job.id) return;
  holds(Rule::kNoProcess,
        absl::StrCat(job.spec.step ? "step " : "job ", job.id, " is ", name_of(job.state),
                     " in attempt ", job.attempt, " without a running process"),
        time_to_settle(scene_, placement) + (job.spec.requeue ? time_to_renew(scene_) : 0));
}

void Waits::check_pending(const Job& job) {
  const state::State& state = scene_.cluster->state();
  const auto waits = [&job](const char* why) {
    return absl::StrCat("job ", job.id, " waits after attempt ", job.attempt, " ", why);
  };
  for (const Dependency& dependency : job.spec.dependencies)
    if (can_never_be_met(state, dependency))
      holds(Rule::kDeadDependency,
            waits(state.job(dependency.job) == nullptr ? "on an unknown job" : "on a failed job"),
            kReactionTime);
  const Queue& queue = state.queues().at(job.spec.queue);
  if ((job.why == Why::kQueueStopped && queue.active) ||
      (job.why == Why::kQueueLimit && queue.max_running == 0) ||
      (job.why == Why::kReservation && state.reservations().empty()))
    holds(Rule::kSettings, waits("because of a discarded setting"), kReactionTime);
  if (job.why != Why::kBegin) return;
  const std::string& calendar = job.spec.options->calendar;
  const Recovery& recovery = job.spec.recovery;
  if (calendar.empty())
    holds(Rule::kDelays, waits("on its retry delay"),
          (uint64_t{recovery.retry_delay_s} << recovery.retries) * kSecond + kReactionTime);
  else if (calendar == kEveryMinute && scene_.largest_step_ms != 0)
    holds(Rule::kDelays, waits("on the next minute"),
          60 * kSecond + repeated_time(scene_) + kReactionTime);
}

}  // namespace xce::sim::disasters
