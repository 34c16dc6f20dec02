#include "controller/state/operations/jobs/attempts/unfenced.h"

#include <algorithm>
#include <limits>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/base/hash.h"
#include "controller/state/operations/jobs/attempts/attempt_log.h"

namespace xce::state {
namespace {

constexpr JobId kUnknownStep = std::numeric_limits<JobId>::max();  // no report matches it

uint64_t name_hash_of(const JobSpec& spec) {
  return fnv1a(absl::StrCat(spec.user, "\n", spec.name));
}

bool is_run_of(const UnfencedRun& run, JobId record, uint32_t attempt) {
  return run.step != 0 ? run.step == record : run.job == record && run.attempt == attempt;
}

void add_run(ApplyContext& context, Host& host, const UnfencedRun& run) {
  if (host.unfenced.size() >= kMaxUnfencedPerHost) {
    context.tables.unfenced.remove(host.unfenced.front());
    host.unfenced.erase(host.unfenced.begin());
  }
  host.unfenced.push_back(run);
  context.tables.unfenced.add(run);
  context.touch(host);
}

template <typename HasStopped>
void remove_runs(ApplyContext& context, Host& host, const HasStopped& has_stopped) {
  std::vector<UnfencedRun>& runs = host.unfenced;
  const auto stopped = std::remove_if(runs.begin(), runs.end(), [&](const UnfencedRun& run) {
    if (!has_stopped(run)) return false;
    context.tables.unfenced.remove(run);
    context.fenced.insert(run.job);
    context.awaited.insert(run.job);
    return true;
  });
  if (stopped == runs.end()) return;
  runs.erase(stopped, runs.end());
  context.touch(host);
}

// The newest ended or requeued job of the same user and name whose steps are being killed, or 0.
JobId namesake_with_steps(const Tables& tables, const Job& job) {
  if (!tables.follows(rule::kSingletonsAwaitSteps)) return 0;
  const bool tasks_run_together = job.array_id != 0 && tables.follows_slurm(job);
  for (auto id = tables.ended_with_steps.rbegin(); id != tables.ended_with_steps.rend(); ++id) {
    tables.count_progress();
    const Job* const other = tables.jobs.find(*id);
    if (other == nullptr || has_hosts(other->state) || tables.jobs.steps_of(*id).empty()) continue;
    if (*id == job.id || (tasks_run_together && other->array_id == job.array_id)) continue;
    if (other->spec.user == job.spec.user && other->spec.name == job.spec.name) return *id;
  }
  return 0;
}

// The lowest ID from `first` on of a job that may have an unfenced run or a remaining step, or 0.
JobId next_remaining(const Tables& tables, JobId first) {
  const JobId unfenced = tables.unfenced.first_from(first);
  const auto with_steps = tables.ended_with_steps.lower_bound(first);
  if (with_steps == tables.ended_with_steps.end()) return unfenced;
  return unfenced == 0 ? *with_steps : std::min(unfenced, *with_steps);
}

uint32_t index_of_task(const Tables& tables, JobId id) {
  const Job& record = *tables.jobs.find(id);
  return record.tasks == 1 ? record.array_index : part_of(record, id, 1).array_index;
}

// The tasks of an array have consecutive IDs, from its own on.
JobId remaining_target(const Tables& tables, const Dependency& dependency, JobId dependent) {
  const JobId named = dependency.job;
  const bool pairs_tasks =
      dependency.kind == DependencyKind::kAfterCorr && tables.jobs.find(dependent)->array_id != 0;
  for (JobId id = next_remaining(tables, named); id != 0; id = next_remaining(tables, id + 1)) {
    tables.count_progress();
    const Job* const target = tables.jobs.find(id);
    if (id != named && (dependency.one_task || (target != nullptr && target->array_id != named)))
      break;
    if (target == nullptr) {  // archived. After a snapshot, only its unfenced runs are known
      if (id == named && tables.unfenced.has(id)) return id;
      if (tables.jobs.of_array(named).empty()) break;
      continue;
    }
    const bool is_partner = !pairs_tasks || target->array_id == 0 ||
                            target->array_index == index_of_task(tables, dependent);
    if (is_partner && is_ended(target->state) && may_still_run(tables, id)) return id;
  }
  return 0;
}

}  // namespace

void note_unfenced(ApplyContext& context, const Job& script_or_step) {
  if (!context.tables.follows(rule::kUnfencedRuns)) return;
  Host* const host = context.tables.hosts.find(script_or_step.allocs.front().host);
  if (host == nullptr) return;
  const auto is_same = [&script_or_step](const UnfencedRun& run) {
    return is_run_of(run, script_or_step.id, script_or_step.attempt);
  };
  if (std::any_of(host->unfenced.begin(), host->unfenced.end(), is_same)) return;
  const Step* const step = script_or_step.spec.step.get();
  const Job* const job = step == nullptr ? &script_or_step : context.tables.jobs.find(step->job);
  UnfencedRun run{script_or_step.id, script_or_step.attempt};
  if (step != nullptr) run = {step->job, step->attempt, script_or_step.id};
  run.name_hash = job == nullptr ? 0 : name_hash_of(job->spec);
  add_run(context, *host, run);
}

void note_unfenced_of_04(ApplyContext& context, const Job& job) {
  if (Host* const host = context.tables.hosts.find(job.attempts->lost_host))
    add_run(context, *host, {job.id, job.attempt, kUnknownStep, name_hash_of(job.spec)});
}

void fence_run(ApplyContext& context, Host& host, JobId record, uint32_t attempt) {
  remove_runs(context, host,
              [=](const UnfencedRun& run) { return is_run_of(run, record, attempt); });
}

void fence_leased_runs(ApplyContext& context, Host& host) {
  remove_runs(context, host, [&context, &host](const UnfencedRun& run) {
    const Job* const record = context.tables.jobs.find(run.step != 0 ? run.step : run.job);
    // A job that waits again may have changed its requeue option since.
    return record != nullptr && !record->allocs.empty() &&
           is_run_of(run, record->id, record->attempt) && has_lease(*record, host);
  });
}

void fence_host(ApplyContext& context, Host& host) {
  remove_runs(context, host, [](const UnfencedRun&) { return true; });
}

void fence_returned_hosts(ApplyContext& context) {
  if (context.tables.unfenced.size() == 0) return;
  for (const auto& [name, host] : context.tables.hosts.all())
    if (!host.unfenced.empty() && host.state < HostState::kUnreachable &&
        host.attrs.fault.empty() && context.now_ms - host.joined_ms >= kKillRemainsMs)
      fence_host(context, *context.tables.hosts.find(name));
}

void settle_fenced_jobs(ApplyContext& context) {
  while (!context.fenced.empty()) {
    const JobId id = context.fenced.extract(context.fenced.begin()).value();
    const Job* const job = context.tables.jobs.find(id);
    if (job == nullptr || !has_hosts(job->state) || !job->attempts->unfenced ||
        context.tables.unfenced.has(id, job->attempt))
      continue;
    Job& fenced = context.tables.jobs.at(id);
    edit_attempts(fenced, [](AttemptLog& log) { log.unfenced = false; });
    context.touch(fenced);
  }
}

bool may_still_run(const Tables& tables, JobId job) {
  return !tables.jobs.steps_of(job).empty() || tables.unfenced.has(job);
}

JobId unfenced_namesake(const Tables& tables, const Job& job) {
  const auto is_singleton = [](const Dependency& dependency) {
    return dependency.kind == DependencyKind::kSingleton;
  };
  if ((tables.unfenced.size() == 0 && tables.ended_with_steps.empty()) ||
      std::none_of(job.spec.dependencies.begin(), job.spec.dependencies.end(), is_singleton))
    return 0;
  const uint64_t name_hash = name_hash_of(job.spec);
  JobId namesake = tables.unfenced.newest_named(name_hash, tables.jobs.next_id());
  if (namesake == job.id) namesake = tables.unfenced.newest_named(name_hash, job.id);
  namesake = std::max(namesake, namesake_with_steps(tables, job));
  // If it is the predecessor already, a user has released the job from that wait.
  return namesake > job.attempts->predecessor ? namesake : 0;
}

AwaitedRun unfenced_dependency(const Tables& tables, JobId id) {
  const Job& job = *tables.jobs.find(id);
  if (!tables.follows(rule::kDependentsAwaitProof) || next_remaining(tables, 0) == 0) return {};
  // The job waits for the lowest ID first, so a user has released it up to its predecessor.
  AwaitedRun lowest;
  for (const Dependency& dependency : job.spec.dependencies) {
    if (dependency.kind == DependencyKind::kAfter || dependency.kind == DependencyKind::kSingleton)
      continue;
    const JobId target = remaining_target(tables, dependency, id);
    if (target > job.attempts->predecessor && (lowest.job == 0 || target < lowest.job))
      lowest = {target, dependency.kind != DependencyKind::kAfterCorr};
  }
  return lowest;
}

}  // namespace xce::state
