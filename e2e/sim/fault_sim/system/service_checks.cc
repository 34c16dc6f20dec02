#include "e2e/sim/fault_sim/system/service_checks.h"

#include <set>
#include <variant>

namespace xce::sim {
namespace {

// Returns the jobs of the replicas that should keep running.
std::set<JobId> check_replica_counts(Scene& scene, std::set<JobId>* listed) {
  std::set<JobId> kept;
  for (const auto& [label, service] : scene.state.services()) {
    const ServiceRecord& record = service.record;
    uint32_t active = 0;
    bool waits = false, has_grown = false;
    for (const ServiceReplica& replica : record.replicas) {
      const Job* const job = scene.state.job(replica.job);
      if (job == nullptr || is_ended(job->state) || !listed->insert(replica.job).second) {
        scene.findings.broken(Rule::kServices, label, " lists job ", replica.job, " in vain");
        continue;
      }
      active += replica.phase <= ReplicaPhase::kReady ? 1 : 0;
      waits = waits || is_waiting(job->state);
      has_grown = has_grown || scene.history.jobs.count(job->id) == 0;
      if (replica.phase != ReplicaPhase::kStopping) kept.insert(replica.job);
    }
    const bool is_delayed = (waits || record.retry_ms != 0) && record.due_ms != 0;
    if ((has_grown && active > record.wanted + 1) || (active < record.wanted && !is_delayed))
      scene.findings.broken(Rule::kServices, label, " has ", active, " of ", record.wanted,
                            " replicas");
  }
  return kept;
}

}  // namespace

void check_services(Scene& scene, const state::Applied& applied) {
  std::set<JobId> listed;
  const std::set<JobId> kept = check_replica_counts(scene, &listed);
  for (const Event& event : applied.events) {
    const auto* const job = std::get_if<Job>(&event);
    if (job == nullptr || job->spec.step || job->spec.options->service.empty()) continue;
    if (!is_ended(job->state) && listed.count(job->id) == 0)
      scene.findings.broken(Rule::kServices, "job ", job->id, " has lost its service");
    AttemptFacts* const attempt = scene.history.jobs[job->id].open_attempt();
    if (attempt != nullptr && attempt->cancelled == 0 && kept.count(job->id) == 0 &&
        job->attempts->stop == StopCause::kCancelled) {
      attempt->cancelled = scene.world.now();
      attempt->signalled = true;
    }
  }
}

}  // namespace xce::sim
