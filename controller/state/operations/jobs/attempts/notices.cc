#include "controller/state/operations/jobs/attempts/notices.h"

#include <algorithm>
#include <cstdint>

#include "controller/state/operations/jobs/attempts/drains.h"
#include "controller/state/operations/jobs/attempts/reasons.h"
#include "controller/state/operations/jobs/attempts/signals.h"
#include "controller/state/operations/jobs/attempts/stopping.h"
#include "model/codes/pools.h"

namespace xce::state {
namespace {

bool has_notice(const Host& host) {
  return host.instance_of_pool->noticed || host.drain_reason.is(code::kHostNotice);
}

bool may_restart_after_notice(const Job& job) {
  return job.spec.requeue && !job.spec.options->never_again;
}

CodedText reason_of_notice(const ApplyContext& context, const Host& host) {
  const CodedText& notice =
      host.drain_reason.is(code::kHostNotice) ? host.drain_reason : host.instance_of_pool->reason;
  return bounded_reason(
      context.tables,
      code::kPreemptedByNotice(host.attrs.name,
                               notice.arguments().empty() ? notice.text() : notice.arguments()[0]));
}

// The same processes get the signal as before the job's time limit.
void warn_job(ApplyContext& context, Job& job) {
  const SignalTo to = job.spec.options->warn_to;
  if (to != SignalTo::kSteps || job.spec.options->launch == Launch::kTasks)
    send_signal(context, job, job.spec.warn_signal, to);
  if (to != SignalTo::kScript) warn_steps(context, job, job.spec.warn_signal);
}

}  // namespace

void warn_steps(ApplyContext& context, const Job& job, uint32_t signal) {
  const IdSet steps = context.tables.jobs.steps_of(job.id);
  for (const JobId id : steps)
    if (Job& step = context.tables.jobs.at(id); has_hosts(step.state))
      send_signal(context, step, signal, SignalTo::kAll);
}

void give_notice(ApplyContext& context, Host& host, const std::string& notice) {
  if (has_notice(host)) return;
  drain_for_user(
      context, host,
      code::kHostNotice(notice.empty() ? code::kHostNoticeWithoutReason().text() : notice), "", 0);
  const IdSet ids = context.tables.jobs.of_host(host.attrs.name);  // a copy: steps may end here
  for (const JobId id : ids) {
    const Job& seen = *context.tables.jobs.find(id);
    if (seen.attempts->notice_s != 0) end_notice(context, context.tables.jobs.at(id));
    if (seen.spec.step || !has_hosts(seen.state) || seen.desired == Desired::kKill ||
        script_has_ended(seen))
      continue;
    Job& job = context.tables.jobs.at(id);
    const bool continues = job.spec.recovery->no_kill && job.allocs.front().host != host.attrs.name;
    const bool can_react = job.spec.warn_signal != 0 && job.state == JobState::kRunning;
    if (can_react)
      warn_job(context, job);
    else if (may_restart_after_notice(job) && !continues)
      preempt_attempt(context, job, reason_of_notice(context, host));
  }
}

void clear_host(ApplyContext& context, const Host& host, const CodedText& reason, bool at_once) {
  const IdSet ids = context.tables.jobs.of_host(host.attrs.name);  // a copy: steps may end here
  for (const JobId id : ids) {
    const Job& seen = *context.tables.jobs.find(id);
    if (seen.spec.step || !has_hosts(seen.state) || is_completing(seen)) continue;
    Job& job = context.tables.jobs.at(id);
    if (job.desired != Desired::kKill && !script_has_ended(job)) {
      if (may_restart_after_notice(job)) {
        preempt_attempt(context, job, reason);
      } else {
        job.desired = Desired::kKill;
        job.kill_signal = 0;
        job.reason = reason;
        stop_attempt(context, job, StopCause::kCancelled);
      }
    }
    end_notice(context, job);
    if (at_once) kill_attempt(context, job);
  }
}

bool died_of_warning(ApplyContext& context, const Job& job) {
  if (job.spec.warn_signal == 0 || job.exit_signal != job.spec.warn_signal ||
      job.desired != Desired::kRun)
    return false;
  return std::any_of(job.allocs.begin(), job.allocs.end(), [&](const Alloc& alloc) {
    const Host* const host = context.tables.hosts.find(alloc.host);
    return host != nullptr && has_notice(*host);
  });
}

bool preempt_if_warned(ApplyContext& context, Job& job) {
  if (job.spec.warn_signal == 0 || job.desired != Desired::kRun || !may_restart_after_notice(job))
    return false;
  for (const Alloc& alloc : job.allocs) {
    const Host* const host = context.tables.hosts.find(alloc.host);
    if (host == nullptr || !has_notice(*host)) continue;
    preempt_attempt(context, job, reason_of_notice(context, *host));
    return true;
  }
  return false;
}

}  // namespace xce::state
