#include "controller/state/operations/jobs/attempts/lost_hosts.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "controller/state/compat/old_texts.h"
#include "controller/state/operations/jobs/admission/holds.h"
#include "controller/state/operations/jobs/attempts/attempt_log.h"
#include "controller/state/operations/jobs/attempts/attempts.h"
#include "controller/state/operations/jobs/attempts/drains.h"
#include "controller/state/operations/jobs/attempts/epilogs.h"
#include "controller/state/operations/jobs/attempts/lent_cpus.h"
#include "controller/state/operations/jobs/attempts/moves.h"
#include "controller/state/operations/jobs/attempts/reasons.h"
#include "controller/state/operations/jobs/attempts/unfenced.h"
#include "controller/state/operations/jobs/steps/lost_steps_0_6.h"
#include "controller/state/operations/site/charges.h"
#include "model/codes/reasons.h"
#include "model/codes/steps.h"

namespace xce::state {
namespace {

// Jobs and steps that have a part of the host. Steps come first.
std::vector<JobId> live_ids_on(const JobTable& jobs, const std::string& host) {
  std::vector<JobId> ids;
  const IdSet& all = jobs.of_host(host);
  for (auto id = all.rbegin(); id != all.rend(); ++id)
    if (has_hosts(jobs.find(*id)->state)) ids.push_back(*id);
  return ids;
}

// `place` is the host's position among those that the job still has.
void remember_dropped_host(Job& job, size_t place) {
  edit_attempts(job, [&job, place](AttemptLog& log) {
    std::vector<Alloc> allocs = log.dropped_allocs;
    std::vector<uint32_t> places = log.dropped_places;
    size_t before = 0;  // dropped hosts
    while (before < places.size() && places[before] <= place + before) ++before;
    const auto at = static_cast<std::ptrdiff_t>(std::min(before, allocs.size()));
    allocs.insert(allocs.begin() + at, job.allocs[place]);
    places.insert(places.begin() + at, static_cast<uint32_t>(place + before));
    log.dropped_allocs = std::move(allocs);
    log.dropped_places = std::move(places);
  });
}

// Frees one host's share of a job that continues, and charges it until now.
void release_share(ApplyContext& context, Job& job, size_t place) {
  const Alloc& alloc = job.allocs[place];
  charge_dropped_host(context, job, alloc);
  release_alloc(context, job, place);
  if (context.tables.follows(rule::kPartsKeepHosts)) remember_dropped_host(job, place);
  edit_attempts(job, [place](AttemptLog& log) {
    if (place < log.lent_cpus.size())
      log.lent_cpus.erase(log.lent_cpus.begin() + static_cast<std::ptrdiff_t>(place));
  });
}

// Takes a host other than the first out of a job's allocation.
void drop_host(ApplyContext& context, Job& job, Host& host) {
  JobTable& jobs = context.tables.jobs;
  const IdSet waiting = jobs.waiting_steps_of(job.id);  // they refer to hosts by position
  std::vector<Alloc> allocs;
  for (const Alloc& alloc : job.allocs) {
    if (alloc.host == host.attrs.name)
      release_share(context, job, allocs.size());
    else
      allocs.push_back(alloc);
  }
  const Desired desired = std::exchange(job.desired, Desired::kKill);  // none starts meanwhile
  for (const JobId id : waiting)
    end_job(context, jobs.at(id), JobState::kKilled, context.now_ms,
            code::kStepJobLostHost(job.id, host.attrs.name));
  job.desired = desired;
  jobs.set_allocs(job, std::move(allocs));
  edit_attempts(job, [&host](AttemptLog& log) {
    if (log.lost_host.empty()) log.lost_host = host.attrs.name;
  });
  if (desired != Desired::kKill) job.reason = code::kContinuesWithoutHost(host.attrs.name);
  context.touch(job);
  context.touch(host);
}

void mark_unfenced(Job& job) {
  edit_attempts(job, [](AttemptLog& log) { log.unfenced = true; });
}

// The job's script is about to be ended, although it may still be running.
void abandon_script(ApplyContext& context, Job& job) {
  mark_unfenced(job);
  note_unfenced(context, job);
}

// Ends a step that may still be running, so that its job cannot restart.
void abandon_step(ApplyContext& context, Job& step, JobState outcome, CodedText reason) {
  JobTable& jobs = context.tables.jobs;
  const Job* const owner = jobs.find(step.spec.step->job);
  if (Job* const job = running_owner(context.tables, step)) {
    mark_unfenced(*job);
  } else if (owner != nullptr && is_waiting(owner->state)) {
    Job& waiting = jobs.at(owner->id);
    if (waiting.spec.recovery->no_kill && context.tables.follows(rule::kUnfencedRuns)) {
      await_predecessor(context, waiting, waiting.id);
    } else {
      end_job(context, waiting, JobState::kLost, context.now_ms,
              extended(code::kHostLost(step.allocs.front().host), code::kNotRequeuedUnfenced()));
      waiting.why = Why::kHostLost;
    }
  }
  end_job(context, step, outcome, context.now_ms, std::move(reason));
  note_unfenced(context, step);
}

CodedText abandoned_reason(const Job& job) {
  return code::kAbandonedOnUnreachableHost(old_text::as_killed(job.reason),
                                           job.allocs.front().host);
}

// Ends a cancelled script or step on an unreachable host.
void abandon(ApplyContext& context, Job& job) {
  if (is_reachable(context.tables, job.allocs.front().host)) return;
  if (job.spec.step) return abandon_step(context, job, JobState::kKilled, abandoned_reason(job));
  if (script_has_ended(job)) return;
  abandon_script(context, job);
  end_script(context, job, {JobState::kKilled, Why::kNone, context.now_ms, abandoned_reason(job)});
}

// A step with a lease waits for it to expire, unless its job will never run again.
bool may_abandon(Tables& tables, const Job& job) {
  if (!job.spec.step) return stop_cause(tables, job) == StopCause::kCancelled;
  const Job* const owner = tables.jobs.find(job.spec.step->job);
  if (owner != nullptr && owner->attempts->stop == StopCause::kCancelled) return true;
  return job.attempts->stop == StopCause::kCancelled && !job.spec.requeue;
}

// Whether the evidence is about this job or step.
bool is_covered(const ApplyContext& context, const Host& host, const Job& job,
                HostAction evidence) {
  const bool leased = has_lease(job, host);
  switch (evidence) {
    case HostAction::kExpire: return job.attempts->lease_ms != 0 && host.short_lease_ms != 0;
    case HostAction::kGiveUp: return leased;
    case HostAction::kTimeOut: return !leased;
    case HostAction::kOverdue:
      if (leased && context.tables.follows(rule::kPausingLeases)) return false;
      return is_overdue(job, host.attrs.name, context.now_ms);
    default: return true;
  }
}

void lose_step(ApplyContext& context, Job& step, const std::string& host, bool proven) {
  const JobState outcome =
      step.attempts->stop == StopCause::kCancelled ? JobState::kKilled : JobState::kLost;
  // The job is stopped for this host right after its steps.
  if (const Job* const job = running_owner(context.tables, step);
      job != nullptr && !job->spec.recovery->no_kill && !was_cancelled_alone(step, *job))
    note_lost_step(context, step.spec, job->id);
  if (proven)
    end_job(context, step, outcome, context.now_ms, code::kHostLost(host));
  else
    abandon_step(context, step, outcome, code::kHostLost(host));
  step.why = outcome == JobState::kLost ? Why::kHostLost : Why::kNone;
}

void lose_part(ApplyContext& context, Job& job, Host& host, bool proven) {
  const std::string& name = host.attrs.name;
  count_loss(context, host, job);
  if (job.allocs.front().host != name)
    return job.spec.recovery->no_kill ? drop_host(context, job, host)
                                      : fail_attempt(context, job, name);
  if (script_has_ended(job)) return;
  if (!proven) abandon_script(context, job);
  end_script(context, job,
             {JobState::kLost, Why::kHostLost, context.now_ms, code::kHostLost(name)});
}

void end_overdue(ApplyContext& context, Job& job) {
  const std::string host = job.allocs.front().host;
  const CodedText reason = code::kTimeLimitPassedOnUnreachableHost(host);
  const IdSet steps = context.tables.jobs.steps_of(job.id);  // a copy: some end here
  for (const JobId id : steps) {
    Job& step = context.tables.jobs.at(id);
    if (has_hosts(step.state) && step.allocs.front().host == host)
      abandon_step(context, step, JobState::kTimeout, reason);
  }
  abandon_script(context, job);
  end_script(context, job, {JobState::kTimeout, Why::kTimeLimit, context.now_ms, reason});
}

// Whether nothing is gained by waiting for the silent host of a job that is being stopped.
bool ends_without_proof(const Tables& tables, const Job& job) {
  return tables.follows(rule::kHostsSetDown) && !job.spec.requeue &&
         !tables.requeue_wanted.contains(job.id) && !is_completing(job);
}

bool ends_with_host(const Tables& tables, const Job& job, const Host& host) {
  return job.reason.is(code::kBeingKilledHostLost) && job.attempts->lost_host == host.attrs.name &&
         ends_without_proof(tables, job);
}

void abandon_part(ApplyContext& context, Job& job, Host& host) {
  const IdSet steps = context.tables.jobs.steps_of(job.id);  // a copy: some end here
  for (const JobId id : steps) {
    Job& step = context.tables.jobs.at(id);
    if (has_hosts(step.state) && step.allocs.front().host == host.attrs.name)
      lose_step(context, step, host.attrs.name, /*proven=*/false);
  }
  if (job.allocs.front().host == host.attrs.name) lose_part(context, job, host, /*proven=*/false);
}

}  // namespace

void on_unreachable(ApplyContext& context, Host& host) {
  host.unreachable_ms = context.now_ms;
  for (const JobId id : live_ids_on(context.tables.jobs, host.attrs.name)) {
    Job& job = context.tables.jobs.at(id);
    if (!has_hosts(job.state)) continue;
    if (may_abandon(context.tables, job)) abandon(context, job);
    if (job.spec.step) continue;
    if (host.drained && ends_with_host(context.tables, job, host)) abandon_part(context, job, host);
    if (job.attempts->unconfirmed) blame_unreachable_host(context, job);
    context.unsettled.insert(id);
  }
}

void on_reboot(ApplyContext& context, Host& host) {
  bool counted = false;
  for (const JobId id : live_ids_on(context.tables.jobs, host.attrs.name)) {
    Job& job = context.tables.jobs.at(id);
    if (job.spec.step || job.state == JobState::kStarting || is_completing(job)) continue;
    if (!std::exchange(counted, true)) count_loss(context, host, job);
    if (job.allocs.front().host != host.attrs.name && !job.spec.recovery->no_kill)
      fail_attempt(context, job, host.attrs.name);
  }
}

void give_up_host(ApplyContext& context, Host& host, HostAction evidence) {
  JobTable& jobs = context.tables.jobs;
  const std::string& name = host.attrs.name;
  const bool proven = evidence != HostAction::kTimeOut;
  for (const JobId id : live_ids_on(jobs, name)) {
    Job& job = jobs.at(id);
    if (!has_hosts(job.state) || !is_covered(context, host, job, evidence)) continue;
    if (evidence == HostAction::kOverdue)
      end_overdue(context, job);
    else if (job.spec.step)
      lose_step(context, job, name, proven);
    else if (!is_completing(job))
      lose_part(context, job, host, proven);
  }
  if (evidence != HostAction::kExpire && evidence != HostAction::kOverdue)
    give_up_epilogs(context, host);
  if (evidence == HostAction::kGiveUp) fence_leased_runs(context, host);
  if (evidence == HostAction::kFenced) fence_host(context, host);
  if (evidence != HostAction::kRemoveLost) return;
  fence_host(context, host);
  settle_fenced_jobs(context);
  for (const JobId id : live_ids_on(jobs, name)) {
    Job& job = jobs.at(id);
    if (job.allocs.front().host == name || is_completing(job))
      finish_attempt(context, job);
    else
      drop_host(context, job, host);
  }
  fence_host(context, host);  // it is about to be removed
}

void set_host_down_for(ApplyContext& context, Job& job, Host& host) {
  if (stop_cause(context.tables, job) == StopCause::kNone && !script_has_ended(job)) {
    stop_for_host(job, host.attrs.name);
    context.touch(job);
    stop_steps_with_script(context, job);
  }
  context.unsettled.insert(job.id);
  if (host.state >= HostState::kUnreachable && ends_without_proof(context.tables, job))
    abandon_part(context, job, host);
}

void abandon_cancelled(ApplyContext& context, Job& job) {
  if (!may_abandon(context.tables, job)) return;
  const IdSet steps = context.tables.jobs.steps_of(job.id);  // a copy: some end here
  for (const JobId id : steps) {
    Job& step = context.tables.jobs.at(id);
    if (has_hosts(step.state)) abandon(context, step);
  }
  abandon(context, job);
}

}  // namespace xce::state
