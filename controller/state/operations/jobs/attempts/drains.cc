#include "controller/state/operations/jobs/attempts/drains.h"

#include <set>
#include <vector>

#include "absl/strings/str_join.h"
#include "controller/state/operations/jobs/attempts/reasons.h"
#include "model/codes/reasons.h"
#include "model/codes/worker.h"
#include "model/types/host_names.h"

namespace xce::state {
namespace {

void sign_drain(const ApplyContext& context, Host& host, int64_t time_ms,
                const std::string& user = "", uint32_t uid = 0) {
  if (!context.tables.follows(rule::kDrainAuthors)) return;
  host.drained_ms = time_ms;
  host.drained_by = user;
  host.drained_by_uid = uid;
}

CodedText reason_of_reboot(const ApplyContext& context, const HostReboot& reboot) {
  if (reboot.reason.empty())
    return reboot.issued() ? code::kRebootIssued() : code::kRebootRequested();
  return bounded_reason(context.tables, reboot.issued() ? code::kRebootIssuedFor(reboot.reason)
                                                        : code::kRebootRequestedFor(reboot.reason));
}

// Every user can read a drain's reason, so it names only the codes of the jobs' errors.
CodedText reason_of_launch_drain(const Host& host) {
  std::set<JobId> jobs;
  std::set<std::string> causes, hosts;
  for (const LaunchEvidence& each : host.launch_evidence) {
    jobs.insert(each.job);
    causes.insert(each.cause);
    hosts.insert(each.started_on);
  }
  return code::kJobsStartOnlyElsewhere(absl::StrJoin(jobs, ", "), absl::StrJoin(causes, ", "),
                                       fold(std::vector<std::string>(hosts.begin(), hosts.end())));
}

void derive_drain_reason(const ApplyContext& context, Host& host) {
  const HostReboot& reboot = host.reboot;
  if (reboot.issued() || (reboot.waiting() && reboot.stops_jobs())) {
    host.drain_reason = reason_of_reboot(context, reboot);
    return sign_drain(context, host, reboot.requested_ms, reboot.user, reboot.uid);
  }
  host.drain_reason =
      reboot.failed() ? reboot.failure : unless_empty(code::kHostFault, host.attrs.fault);
  const bool has_fault = reboot.failed() || !host.attrs.fault.empty();
  if (!has_fault && host.launch_drain_end_ms != 0)
    host.drain_reason = bounded_reason(context.tables, reason_of_launch_drain(host));
  if (!has_fault && host.launch_drain_end_ms == 0)
    sign_drain(context, host, 0);
  else if (host.drained_ms == 0 || !host.drained_by.empty())
    sign_drain(context, host, context.now_ms);
}

}  // namespace

void drain_automatically(ApplyContext& context, Host& host, const CodedText& reason) {
  if (!host.drained) drain_for_user(context, host, reason, "", 0);
}

void drain_for_user(ApplyContext& context, Host& host, const CodedText& reason,
                    const std::string& user, uint32_t uid) {
  host.drained = true;
  host.drain_reason = bounded_reason(context.tables, reason);
  sign_drain(context, host, context.now_ms, user, uid);
  settle_host(context, host);
}

void undrain(ApplyContext& context, Host& host) {
  host.drained = false;
  host.losses.clear();
  settle_host(context, host);
}

void settle_host(ApplyContext& context, Host& host) {
  context.touch(host);
  if (!host.drained) derive_drain_reason(context, host);
  if (host.state >= HostState::kUnreachable) return;
  const bool stopped = host.drained || !host.attrs.fault.empty() || host.reboot->stops_jobs() ||
                       host.launch_drain_end_ms != 0;
  host.state = stopped ? HostState::kDrained : HostState::kUp;
}

size_t jobs_there(const ApplyContext& context, const std::string& host) {
  size_t n = 0;
  for (const JobId id : context.tables.jobs.of_host(host))
    n += has_hosts(context.tables.jobs.at(id).state);
  return n;
}

}  // namespace xce::state
