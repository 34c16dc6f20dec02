#include "controller/state/operations/jobs/attempts/gpu_usage.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "controller/state/operations/jobs/attempts/attempt_log.h"
#include "controller/state/operations/jobs/attempts/stopping.h"
#include "model/codes/gpu_usage.h"
#include "model/types/attempt_numbers.h"
#include "model/types/gpu_series.h"
#include "model/types/host_names.h"

namespace xce::state {
namespace {

// Returns `series` with the report added. It lies between the attempt's start and `latest_ms`.
GpuUsage with_report(GpuUsage series, const Report& report, int64_t start_ms, int64_t latest_ms) {
  const GpuUsage& part = report.gpu_usage;
  const GpuTime time = total_of(part);
  if (time.measured_ms == 0) return series;
  if (series.start_ms == 0) series.start_ms = start_ms != 0 ? start_ms : latest_ms;
  const int64_t to_ms = report.time_ms > 0 ? std::min(report.time_ms, latest_ms) : latest_ms;
  add_gpu_time(time, to_ms - int64_t{part.interval_s} * 1000, to_ms, &series);
  series.peak_memory_mb = std::max(series.peak_memory_mb, part.peak_memory_mb);
  if (time.busy_ms != 0) {
    const int64_t busy_ms = to_ms - int64_t{std::min(part.idle_s, part.interval_s)} * 1000;
    series.last_busy_ms = std::max(std::min(series.last_busy_ms, latest_ms), busy_ms);
  }
  return series;
}

void set_usage(Job& job, GpuUsage usage) {
  edit_attempts(job, [&usage](AttemptLog& log) { log.gpu_usage = std::move(usage); });
}

void withdraw_warning(ApplyContext& context, Job& job, GpuUsage* usage) {
  usage->idle_s = 0;
  if (std::exchange(usage->warned_ms, 0) == 0) return;
  if (job.reason.is(code::kIdleGpus, code::kIdleGpusBeforeEnd)) job.reason.clear();
  context.touch(job);
}

void add_to_current(ApplyContext& context, Job& job, const Report& report) {
  GpuUsage usage = with_report(job.attempts->gpu_usage, report, job.start_ms,
                               job.end_ms != 0 ? job.end_ms : context.now_ms);
  if (report.gpu_usage->idle_s < usage.idle_s && has_hosts(job.state) &&
      job.desired != Desired::kKill)
    withdraw_warning(context, job, &usage);
  set_usage(job, std::move(usage));
}

void add_to_previous(Job& job, const Report& report) {
  edit_attempts(job, [&report](AttemptLog& log) {
    Attempt& attempt = log.earlier.back();
    GpuUsage usage = with_report(attempt.gpu_usage, report, attempt.start_ms, attempt.end_ms);
    coarsen(kMaxEarlierGpuIntervals, &usage);
    attempt.gpu_usage = std::move(usage);
  });
}

bool was_previous_attempt_on(const Job& job, uint32_t id, const std::string& host) {
  const std::vector<Attempt>& earlier = job.attempts->earlier;
  if (earlier.empty() || attempt_id(earlier.back()) != id) return false;
  const auto hosts = HostNames::parse(earlier.back().hosts);
  return hosts.ok() && hosts->contains(host);
}

void stop_idle_job(ApplyContext& context, Job& job, const Queue& queue) {
  job.desired = Desired::kKill;
  job.kill_signal = 0;
  job.reason = code::kEndedForIdleGpus(queue.idle_gpu_end_s, queue.name);
  edit_attempts(job, [&job](AttemptLog& log) { log.outcome_reason = job.reason; });
  stop_attempt(context, job, StopCause::kCancelled);
}

}  // namespace

void add_gpu_usage(ApplyContext& context, const std::string& host, const Report& report) {
  JobTable& jobs = context.tables.jobs;
  const Job* const job = jobs.find(report.site_job);
  if (!context.tables.follows(rule::kGpuUsage) || job == nullptr || job->spec.step) return;
  if (job->attempt == report.attempt && jobs.of_host(host).contains(report.site_job))
    add_to_current(context, jobs.at(job->id), report);
  else if (was_previous_attempt_on(*job, report.attempt, host))
    add_to_previous(jobs.at(job->id), report);
}

void judge_idle_gpus(ApplyContext& context, const Report& report) {
  Tables& tables = context.tables;
  const Job* const found = tables.jobs.find(report.site_job);
  if (found == nullptr || found->attempt != report.attempt || found->state != JobState::kRunning ||
      found->desired != Desired::kRun || found->attempts->gpu_usage.empty() ||
      found->attempts->gpu_usage->last_busy_ms != report.gpu_usage->last_busy_ms)
    return;
  const auto named = tables.queues.find(found->spec.queue);
  const auto reachable = [&tables](const Alloc& on) { return is_reachable(tables, on.host); };
  if (named == tables.queues.end() ||
      !std::all_of(found->allocs.begin(), found->allocs.end(), reachable))
    return;
  const Queue& queue = named->second;
  Job& job = tables.jobs.at(found->id);
  GpuUsage usage = job.attempts->gpu_usage;
  usage.idle_s = std::max(usage.idle_s, report.gpu_usage->idle_s);
  const auto reached = [&usage](uint32_t limit_s) {
    return limit_s != 0 && usage.idle_s >= limit_s;
  };
  const bool ends = reached(queue.idle_gpu_end_s);
  if (!ends && !reached(queue.idle_gpu_warn_s)) {
    withdraw_warning(context, job, &usage);
  } else if (usage.warned_ms == 0) {
    usage.warned_ms = context.now_ms;
    job.reason = queue.idle_gpu_end_s == 0
                     ? code::kIdleGpus(queue.idle_gpu_warn_s)
                     : code::kIdleGpusBeforeEnd(queue.idle_gpu_warn_s, queue.idle_gpu_end_s);
    context.touch(job);
  }
  set_usage(job, std::move(usage));
  if (ends) stop_idle_job(context, job, queue);
}

bool is_stopped_for_idle_gpus(const Job& job) {
  return job.attempts->gpu_usage->warned_ms != 0 && !job.attempts->outcome_reason.empty() &&
         !script_has_ended(job);
}

}  // namespace xce::state
