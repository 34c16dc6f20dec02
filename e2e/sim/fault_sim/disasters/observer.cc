#include "e2e/sim/fault_sim/disasters/observer.h"

#include <algorithm>
#include <variant>

#include "model/types/attempt_numbers.h"
#include "model/types/gpu_fractions.h"

namespace xce::sim::disasters {
namespace {

constexpr int64_t kMinuteMs = 60'000, kDayMs = 86'400'000;

int64_t true_minute(uint64_t time) {
  return (kEpochMs + static_cast<int64_t>(time / kMs)) / kMinuteMs;
}

void check_new_job(Scene& scene, const Job& job) {
  if (!scene.facts.ids.insert(job.id).second)
    scene.findings.broken(Rule::kJobIds, "the ID ", job.id, " is given to a second job");
  if (job.spec.step || job.spec.options->calendar.empty()) return;
  const JobSpec& first = scene.facts.submitted.at(job.spec.name);
  if (first.requeue != job.spec.requeue)
    scene.findings.broken(Rule::kCalendar, "job ", job.id, " lacks the --requeue of its series");
}

void check_calendar(Scene& scene, const Job& job, const JobFacts& facts) {
  const std::string& calendar = job.spec.options->calendar;
  if (calendar.empty() || !facts.placements.empty()) return;
  const bool early = calendar == kLeapDay
                         ? scene.largest_step_ms < 100 * kDayMs
                         : scene.largest_step_ms == 0 && true_minute(facts.created - kSecond) ==
                                                             true_minute(scene.world.now());
  if (early)
    scene.findings.broken(Rule::kCalendar, "job ", job.id, " starts before its time (", calendar,
                          ")");
}

// Whether a later command of the entry changes the queue of the job that the entry places. The
// state then does not show the settings under which the job was placed.
bool changes_queue_afterwards(const Entry& entry, const Job& job) {
  bool changes = false;
  for (const Command& command : entry.commands) {
    if (const auto* const control = std::get_if<QueueControl>(&command.op))
      changes = changes || control->queue.name == job.spec.queue;
    if (const auto* const dispatches = std::get_if<Dispatches>(&command.op))
      for (const Dispatch& item : dispatches->items) changes = changes && item.job != job.id;
  }
  return changes;
}

void check_queue(Scene& scene, const Cluster& cluster, const Job& job) {
  const Queue& queue = cluster.state().queues().at(job.spec.queue);
  if (!queue.active)
    scene.findings.broken(Rule::kSettings, "job ", job.id, " starts in a stopped queue");
  const auto running = std::count_if(cluster.records.begin(), cluster.records.end(), [&](auto& it) {
    const Job& other = it.second;
    return !other.spec.step && other.spec.queue == queue.name && has_hosts(other.state) &&
           !is_completing(other);
  });
  if (queue.max_running != 0 && running > queue.max_running)
    scene.findings.broken(Rule::kSettings, "job ", job.id, " is one of ", running,
                          " running jobs in a queue that allows ", queue.max_running);
}

// The hosts and numbers of its GPUs.
std::set<std::pair<std::string, uint32_t>> gpus_of(const Job& job) {
  std::set<std::pair<std::string, uint32_t>> gpus;
  for (const Alloc& alloc : job.allocs)
    for (const Gres& gres : alloc.gres)
      for (const uint32_t number : gres.indices)
        if (is_gpu(gres.name)) gpus.emplace(alloc.host, number);
  return gpus;
}

void check_gpus(Scene& scene, const Cluster& cluster, const Job& job) {
  const auto own = gpus_of(job);
  for (const auto& [id, other] : cluster.records) {
    if (id == job.id || other.spec.step || !has_hosts(other.state)) continue;
    for (const auto& [host, number] : gpus_of(other))
      if (own.count({host, number}) != 0)
        scene.findings.broken(Rule::kGpus, "job ", job.id, " gets GPU ", number, " of ", host,
                              ", which job ", id, " holds on its ",
                              other.allocs.front().host == host ? "first" : "second", " host");
  }
}

void check_restart(Scene& scene, const Job& job, const JobFacts& facts) {
  for (const Placement& earlier : facts.placements) {
    const Execution* const script = earlier.script();
    if (script == nullptr) continue;
    if (script->completed && !earlier.lost_host && facts.asked_to_run < earlier.placed)
      scene.findings.broken(Rule::kCompletedJob, "job ", job.id, " starts again although attempt ",
                            earlier.number, " has completed");
    else if (earlier.forgotten != kNever && facts.asked_to_run < earlier.forgotten)
      scene.findings.broken(Rule::kUnaskedRestart, "job ", job.id, " restarts automatically after ",
                            "a restore, although attempt ", earlier.number,
                            " ran after the backup");
  }
}

// Whether the cluster has yet to learn of a new data directory on one of its hosts.
bool uses_moved_host(const Scene& scene, const Placement& placement) {
  return std::any_of(placement.hosts.begin(), placement.hosts.end(), [&](const std::string& name) {
    const auto host = scene.cluster->state().hosts().find(name);
    return host != scene.cluster->state().hosts().end() &&
           host->second.attrs.data_dir_id != scene.hosts.at(name)->data_directory_id();
  });
}

void note_placement(Scene& scene, const Cluster& cluster, const Entry& entry, const Job& job) {
  JobFacts& facts = scene.facts.of(job);
  if (cluster.is_genuine()) {
    check_calendar(scene, job, facts);
    check_restart(scene, job, facts);
    if (scene.facts.submitted.at(job.spec.name).hold && !scene.closing && !facts.asked_to_stop)
      scene.findings.broken(Rule::kUserHold, "job ", job.id, " starts although its owner holds it");
  }
  if (!changes_queue_afterwards(entry, job)) check_queue(scene, cluster, job);
  check_gpus(scene, cluster, job);
  Placement& placement = facts.placements.emplace_back();
  placement.job = job.id;
  placement.number = job.attempt;
  placement.count = attempt_number(job);
  placement.cluster_id = cluster.state().lineage().cluster_id;
  placement.spec = job.spec;
  placement.hosts = job.allocs.hosts();
  placement.placed = scene.world.now();
  placement.disowned = !cluster.is_genuine();
  placement.of_empty_cluster = !cluster.is_genuine();
  placement.lost_host = uses_moved_host(scene, placement);
}

}  // namespace

void observe_job(Scene& scene, Cluster& cluster, const Entry& entry, const Job& job) {
  const auto [record, fresh] = cluster.records.try_emplace(job.id);
  const Job before = std::exchange(record->second, job);
  if (scene.world.prints() && (fresh || before.state != job.state || before.reason != job.reason))
    scene.world.print(absl::StrCat(job.spec.step ? "step " : "job ", job.id, ".", job.attempt,
                                   " is ", name_of(job.state), " (", job.reason.text(), ")"));
  if (fresh && cluster.is_genuine()) check_new_job(scene, job);
  if (job.spec.step) return;
  if (awaits_resume(job) && !awaits_resume(before))
    scene.report.coverage.count(Situation::kSuspendedByRestore);
  JobFacts& facts = scene.facts.of(job);
  if (fresh) facts.created = scene.world.now();
  // A requeue that was delayed can arrive after a whole attempt.
  const bool waits_again = is_ended(before.state) && is_waiting(job.state);
  for (const OpenRequest& request : scene.facts.open_requests) {
    if (request.job == job.id && (fresh || (waits_again && request.action == JobAction::kRequeue)))
      request.count_for(&facts, scene.world.now());
  }
  const bool continues =
      has_hosts(before.state) && has_hosts(job.state) && before.attempt == job.attempt;
  if (continues) return;
  if (Placement* const ended = has_hosts(before.state) ? scene.facts.placement_of(before) : nullptr)
    ended->released = scene.world.now();
  if (has_hosts(job.state)) note_placement(scene, cluster, entry, job);
}

void observe_lost_host(Scene& scene, const ComputeHost& host) {
  for (Placement* const placement : scene.facts.placements())
    if (std::count(placement->hosts.begin(), placement->hosts.end(), host.name()) != 0)
      placement->lost_host = true;
}

void observe_new_directory(Scene& scene, const ComputeHost& host) {
  for (Placement* const placement : scene.facts.placements()) {
    // A restore can bring back an attempt that has ended, so those count too.
    if (std::count(placement->hosts.begin(), placement->hosts.end(), host.name()) == 0) continue;
    placement->lost_host = true;
    if (placement->alive()) scene.report.coverage.count(Situation::kMovedDirectory);
  }
}

void observe_restore(Scene& scene, const state::State& saved, uint64_t taken) {
  scene.restored = true;
  for (Placement* const placement : scene.facts.placements()) {
    const Job* const job = saved.job(placement->job);
    const bool known = job != nullptr && job->spec.name == placement->spec.name &&
                       job->attempt >= placement->number && placement->placed <= taken;
    if (!known) placement->forgotten = std::min(placement->forgotten, scene.world.now());
    if (!known || job->attempt != placement->number || !has_hosts(job->state))
      placement->disowned = true;
    for (Execution& execution : placement->executions) execution.owed_signal = false;
  }
}

}  // namespace xce::sim::disasters
