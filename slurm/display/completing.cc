#include "slurm/display/completing.h"

#include <algorithm>
#include <map>
#include <set>

#include "model/codes/scheduler.h"
#include "submission/slurm/words.h"

namespace xce::slurm {
namespace {

// A job that may restart shows no result, because workflow managers would take it for final.
bool has_final_result(const Job& job) {
  const AttemptLog& log = job.attempts;
  if (!is_completing(job) || log.outcome == JobState::kLost) return false;
  if (log.stop != StopCause::kNone)
    return log.stop == StopCause::kCancelled || log.stop == StopCause::kTimeLimit;
  return log.outcome != JobState::kFailed || log.retried >= job.spec.recovery->retries;
}

}  // namespace

Job with_cause_of_stop(Job job, int64_t now_ms, bool is_own) {
  const AttemptLog& log = job.attempts;
  if (!has_hosts(job.state) || job.spec.step != nullptr || log.stop == StopCause::kNone ||
      log.notice_s != 0 || is_completing(job) || log.outcome == JobState::kCompleted)
    return job;
  // Without a verdict, the script may still turn out to have completed.
  const bool is_final = log.stop == StopCause::kCancelled ||
                        (log.stopping_ms != 0 &&
                         (log.stop == StopCause::kTimeLimit || job.spec.options->never_again));
  if (!is_final && !is_own) return job;
  job.state = log.stop == StopCause::kHostLost ? JobState::kLost : JobState::kKilled;
  if (log.stop == StopCause::kTimeLimit || log.stop == StopCause::kHung)
    job.state = JobState::kTimeout;
  job.end_ms = std::max(job.start_ms, log.stopping_ms != 0 ? log.stopping_ms : now_ms);
  return job;
}

Job as_accounted(Job job) {
  if (has_final_result(job)) {
    job.state = job.attempts->outcome;
    job.why = job.attempts->outcome_why;
    job.reason = job.attempts->outcome_reason;
    job.end_ms = job.attempts->outcome_ms;
  }
  if (is_ended(job.state) && has_failed_prolog(job)) {
    job.state = JobState::kKilled;
    if (job.attempts->stop != StopCause::kRequeued) job.ended_by = 1;  // root
  }
  if (job.placed_ms != 0 &&
      (job.start_ms != 0 || is_in_prolog(job) || job.state == JobState::kKilled))
    job.start_ms = job.placed_ms;
  if (is_in_prolog(job)) job.state = JobState::kRunning;
  if (job.desired == Desired::kKill) job.desired = Desired::kRun;
  return job;
}

std::vector<Job*> tasks_behind_epilogs(std::vector<Job>* jobs) {
  std::set<JobId> arrays;
  for (const Job& job : *jobs)
    if (is_completing(job)) arrays.insert(job.array_id);
  std::vector<Job*> tasks;
  for (Job& job : *jobs)
    if (job.why == Why::kArrayLimit && arrays.count(job.array_id) != 0) tasks.push_back(&job);
  std::map<JobId, JobId> front;  // by array: the least AttemptLog::behind_job
  for (const Job* const task : tasks) {
    JobId& least = front.emplace(task->array_id, task->attempts->behind_job).first->second;
    least = std::min(least, task->attempts->behind_job);
  }
  const auto is_further_back = [&front](const Job* task) {
    return task->attempts->behind_job != front.at(task->array_id);
  };
  tasks.erase(std::remove_if(tasks.begin(), tasks.end(), is_further_back), tasks.end());
  return tasks;
}

void explain_by_hosts(const std::vector<HostRow>& rows, Job* task) {
  uint32_t up = 0, drained = 0, unreachable = 0;
  for (const HostRow& row : rows) {
    if (row.queue->name != task->spec.queue) continue;
    for (const Host* const host : row.hosts) {
      const bool is_drained = host->state == HostState::kDrained || is_drained_while_off(*host);
      const bool is_up = host->state == HostState::kUp || host->is_changing_power();
      ++(is_drained ? drained : is_up ? up : unreachable);
    }
  }
  task->why = up >= task->spec.nodes ? Why::kResources : Why::kNoHost;
  if (task->why == Why::kNoHost)
    task->reason = code::kNoHostAcceptingJobs(drained, unreachable, "");
}

bool awaits_other_epilogs(const Host& host) {
  return host.state == HostState::kUp && !host.completing.empty() && !runs_epilog(host);
}

void plan_hosts_after_epilogs(const std::vector<HostRow>& rows, std::vector<Job> jobs,
                              Facts* facts) {
  for (Job* const task : tasks_behind_epilogs(&jobs)) explain_by_hosts(rows, task);
  std::set<std::string> queues;
  for (const Job& job : jobs) {
    if (job.state == JobState::kPending && job.why == Why::kResources && job.spec.nodes > 1) {
      queues.insert(job.spec.queue);
    }
  }
  for (const HostRow& row : rows) {
    if (queues.count(row.queue->name) == 0) continue;
    for (const Host* const host : row.hosts) {
      if (awaits_other_epilogs(*host)) facts->reserved[host->attrs.name].planned = true;
    }
  }
}

bool runs_epilog(const Host& host) {
  return std::any_of(host.completing.begin(), host.completing.end(),
                     [](const CompletingJob& job) { return job.awaited; });
}

uint32_t busy_cpus(const Host& host) {
  uint32_t cpus = host.used_cpus;
  for (const CompletingJob& job : host.completing) cpus -= std::min(cpus, job.cpus);
  return cpus;
}

}  // namespace xce::slurm
