#include "controller/state/operations/jobs/attempts/epilogs.h"

#include <algorithm>
#include <csignal>  // pure: only for the numbers of signals
#include <utility>

#include "controller/state/operations/jobs/attempts/attempt_log.h"
#include "controller/state/operations/jobs/attempts/moves.h"
#include "controller/state/operations/jobs/attempts/pausing.h"
#include "controller/state/operations/jobs/attempts/recovery.h"
#include "controller/state/operations/site/charges.h"
#include "model/codes/reasons.h"
#include "model/types/pauses.h"

namespace xce::state {
namespace {

// An expedited restart does not wait for the host that it lost, even if that host is back.
bool will_report_epilog(const Host& host, const Job& job) {
  return host.attrs.has_epilog && host.state < HostState::kUnreachable &&
         !(keeps_hosts(job) && job.attempts->lost_host == host.attrs.name);
}

// Only a job that ended on its own waits for a silent host, until the host's lease has expired.
bool is_awaited(const Host& host, const Job& job) {
  if (host.state >= HostState::kUnreachable &&
      (job.attempts->stop != StopCause::kNone || host.lease_ms == 0))
    return false;
  return std::any_of(
      host.completing.begin(), host.completing.end(),
      [&job](const CompletingJob& each) { return each.job == job.id && each.awaited; });
}

void begin_completing(ApplyContext& context, Job& job) {
  end_pause(context, job, job.attempts->outcome_ms);
  pause_charge(context, job);
  size_t place = 0;
  for (const Alloc& alloc : job.allocs) {
    const uint32_t cpus = alloc.cpus - lent_cpus(job, place++);
    Host& host = *context.tables.hosts.find(alloc.host);
    if (host.completing.size() >= kMaxCompletingPerHost) continue;
    host.completing.push_back({job.id, cpus, will_report_epilog(host, job)});
    context.touch(host);
  }
  edit_attempts(job, [&context](AttemptLog& log) { log.completing_ms = context.now_ms; });
  job.desired = Desired::kKill;
  job.kill_signal = SIGKILL;
  job.reason = code::kWaitingForEpilog();
  context.touch(job);
  kill_steps(context, job);
}

}  // namespace

bool await_epilogs(ApplyContext& context, Job& job) {
  if (!context.tables.follows(rule::kSitePrograms)) return false;
  // From the last host, which tends to report last: this runs after each host's report.
  const auto any_host = [&](bool (*is)(const Host&, const Job&)) {
    const Allocation::List& allocs = job.allocs;
    return std::any_of(allocs.rbegin(), allocs.rend(), [&](const Alloc& alloc) {
      return is(*context.tables.hosts.find(alloc.host), job);
    });
  };
  if (!is_completing(job)) {
    if (!any_host(will_report_epilog)) return false;
    begin_completing(context, job);
  }
  return any_host(is_awaited);
}

void end_epilog(ApplyContext& context, Host& host, JobId id, uint32_t attempt) {
  for (CompletingJob& each : host.completing) {
    if (each.job != id || !each.awaited || context.tables.jobs.at(id).attempt != attempt) continue;
    each.awaited = false;
    context.unsettled.insert(id);
    context.touch(host);
  }
}

void give_up_epilogs(ApplyContext& context, Host& host) {
  for (CompletingJob& each : host.completing) {
    if (!std::exchange(each.awaited, false)) continue;
    context.unsettled.insert(each.job);
    context.touch(host);
  }
}

}  // namespace xce::state
