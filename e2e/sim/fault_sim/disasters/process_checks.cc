#include "e2e/sim/fault_sim/disasters/process_checks.h"

#include <algorithm>

namespace xce::sim::disasters {
namespace {

// A worker renews its lease about every second, and needs a moment to find a new primary.
constexpr uint64_t kRenewalTime = 4 * kSecond;

bool may_have_lost_lease(const Scene& scene) {
  const uint64_t now = scene.world.now(), lease = scene.plan.lease_ms * kMs;
  const uint64_t since = now - std::min(now, lease + kRenewalTime);
  uint64_t without_contact = 0;
  for (const Outage& outage : scene.outages) {
    const uint64_t until =
        outage.until == kNever ? now : std::min(now, outage.until + kRenewalTime);
    without_contact += until - std::min(until, std::max(since, outage.from));
  }
  return without_contact + kRenewalTime >= lease;
}

void check_gpus(Scene& scene, const Placement& own, const Execution& started,
                const Placement& other) {
  for (const Execution& execution : other.executions)
    for (const std::string& gpu : execution.gpus)
      if (execution.alive() && started.gpus.count(gpu) != 0)
        scene.findings.broken(Rule::kGpus, own.name(), " starts on ", gpu, ", which ", other.name(),
                              " is using");
}

}  // namespace

void check_start(Scene& scene, const Placement& placement, const Execution& execution) {
  for (const Execution& earlier : placement.executions)
    if (earlier.record == execution.record)
      scene.findings.broken(Rule::kStartsOnce, placement.name(), " starts a second time");
  for (const Placement* const other : scene.facts.placements())
    if (other != &placement) check_gpus(scene, placement, execution, *other);
  check_overlap(scene, placement);
}

void check_overlap(Scene& scene, const Placement& placement) {
  for (const Placement* const other : scene.facts.placements()) {
    if (other == &placement || other->spec.name != placement.spec.name) continue;
    for (const Execution& execution : other->executions)
      if (execution.running())
        scene.findings.broken(other->job == placement.job ? Rule::kOverlap : Rule::kSuccessor,
                              placement.name(), " runs while ", other->name(), " is running");
  }
}

void check_continuation(Scene& scene, const Placement& placement) {
  check_overlap(scene, placement);
  const JobFacts& job = scene.facts.jobs.at({placement.spec.name, placement.job});
  if (job.asked_to_stop) return;  // it may use its grace period
  for (const Placement& later : job.placements)
    if (later.placed > placement.placed && later.script() != nullptr && later.script()->completed)
      scene.findings.broken(Rule::kCompletedJob, placement.name(), " continues although attempt ",
                            later.number, " has completed");
}

void check_pause(Scene& scene, const Placement& placement) {
  const Job* const job = scene.cluster->state().job(placement.job);
  if (job != nullptr && awaits_resume(*job)) return;
  if (placement.spec.requeue &&
      (placement.disowned || placement.lost_host || may_have_lost_lease(scene)))
    return;
  scene.findings.broken(Rule::kHealthyJob, placement.name(), " is paused without a reason");
}

void check_stop(Scene& scene, const Placement& placement, const Execution& execution) {
  const JobSpec& spec = placement.spec;
  const uint64_t held = scene.world.now() - placement.placed;
  if (execution.is_step || placement.disowned || placement.lost_host ||
      scene.facts.jobs.at({spec.name, placement.job}).asked_to_stop ||
      (spec.time_limit_s != 0 && held >= spec.time_limit_s * kSecond))
    return;
  scene.findings.broken(Rule::kHealthyJob, placement.name(), " is stopped without a reason",
                        scene.cluster->is_genuine() ? "" : ", while the controllers are empty");
}

void check_signal(Scene& scene, const Placement& placement, Execution& execution) {
  if (execution.is_step) return;
  execution.owed_signal = false;
  execution.signalled = scene.world.now();
  if (++execution.signals > scene.facts.jobs.at({placement.spec.name, placement.job}).signals_sent)
    scene.findings.broken(Rule::kSignals, placement.name(), " gets more signals than were sent");
}

}  // namespace xce::sim::disasters
