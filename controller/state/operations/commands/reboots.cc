#include "controller/state/operations/commands/reboots.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "controller/state/operations/jobs/attempts/drains.h"
#include "controller/state/operations/jobs/attempts/reasons.h"
#include "controller/state/tables/tables.h"
#include "model/codes/jobs.h"
#include "model/codes/pools.h"
#include "model/codes/reasons.h"
#include "model/types/daemon_release.h"
#include "model/types/host_names.h"

namespace xce::state {
namespace {

uint32_t default_at_once(size_t hosts) {
  return static_cast<uint32_t>(std::clamp<size_t>(hosts / 3, 1, 4));
}

void set_reboot(ApplyContext& context, Host& host, HostReboot reboot) {
  host.reboot = std::move(reboot);
  context.check_reboots = true;
  settle_host(context, host);
}

void fail_reboot(ApplyContext& context, Host& host, const CodedText& why) {
  HostReboot reboot = host.reboot;
  reboot.phase = RebootPhase::kFailed;
  reboot.failure = bounded_reason(context.tables, why);
  set_reboot(context, host, std::move(reboot));
}

void complete_reboot(ApplyContext& context, Host& host) {
  const HostReboot reboot = host.reboot;
  set_reboot(context, host, {});
  if (reboot.after == AfterReboot::kResume && host.drained_ms <= reboot.requested_ms)
    undrain(context, host);
  if (reboot.after != AfterReboot::kDrain || host.drained) return;
  const CodedText reason =
      reboot.reason.empty() ? code::kRebootComplete() : code::kRebootCompleteFor(reboot.reason);
  drain_for_user(context, host, reason, reboot.user, reboot.uid);
}

Result check_can_reboot(const HostAttrs& host) {
  if (!DaemonRelease{kVersion05}.is_met_by(host))
    return refuse(code::kRebootWorkerTooOld(host.name, host.version));
  return host.can_reboot ? Result() : refuse(code::kRebootProgramMissing(host.name));
}

Result request_reboots(ApplyContext& context, const Identity& who, const HostControl& control,
                       const std::vector<Host*>& hosts) {
  for (const Host* const host : hosts)
    if (Result refusal = check_can_reboot(host->attrs); refusal.status) return refusal;
  const auto& all = context.tables.hosts.all();
  HostReboot reboot;
  reboot.phase = RebootPhase::kWaiting;
  reboot.reason = control.reason;
  reboot.user = owner_of(who);
  reboot.uid = who.uid;
  reboot.requested_ms = context.now_ms;
  reboot.at_once = control.at_once != 0 ? control.at_once : default_at_once(all.size());
  reboot.timeout_s = control.timeout_s != 0 ? control.timeout_s : kDefaultRebootTimeoutS;
  reboot.keep_scheduling = control.keep_scheduling;
  reboot.after = control.after;
  Result result;
  for (Host* const host : hosts) {
    // A host that never returned keeps its turn, or each repeated request would lose more hosts.
    if (host->reboot->failed() && host->state >= HostState::kUnreachable) continue;
    set_reboot(context, *host, reboot);
    ++result.count;
  }
  std::vector<std::string> failed;
  for (const auto& [name, host] : all)
    if (host.reboot->failed()) failed.push_back(name);
  if (!failed.empty()) result.message = code::kRebootsHeldUp(fold(failed));
  return result;
}

Result cancel_reboots(ApplyContext& context, const std::vector<Host*>& hosts) {
  Result result;
  for (Host* const host : hosts) {
    if (host->reboot.empty()) continue;
    if (host->reboot->failed()) drain_automatically(context, *host, host->reboot->failure);
    set_reboot(context, *host, {});
    ++result.count;
  }
  return result;
}

bool awaits_only_its_turn(const Host& host) {
  return host.reboot->waiting() && host.running_jobs == 0 && host.state < HostState::kUnreachable;
}

// A step can outlive its job's allocation.
bool has_live_records(const JobTable& jobs, const std::string& host) {
  const IdSet& ids = jobs.of_host(host);
  return std::any_of(ids.begin(), ids.end(),
                     [&jobs](JobId id) { return has_hosts(jobs.find(id)->state); });
}

// Spares most entries a visit of all hosts.
bool may_issue_reboots(const ApplyContext& context) {
  if (context.check_reboots || !context.hosts_removed.empty()) return true;
  return std::any_of(context.hosts.begin(), context.hosts.end(), [&](const std::string& name) {
    const Host* const host = context.tables.hosts.find(name);
    return host != nullptr && awaits_only_its_turn(*host);
  });
}

}  // namespace

Result check_reboot_options(const HostControl& control) {
  const bool reboots = control.action == HostAction::kReboot;
  if (!reboots && (control.at_once != 0 || control.timeout_s != 0 || control.keep_scheduling ||
                   control.after != AfterReboot::kKeep))
    return refuse(code::kRebootOptionMisplaced());
  const int lists = (control.all ? 1 : 0) + (control.hosts.empty() ? 0 : 1);
  if (!reboots && control.action != HostAction::kCancelReboot)
    return lists == 0 ? Result() : refuse(code::kRebootOptionMisplaced());
  if (lists != (control.name.empty() ? 1 : 0)) return refuse(code::kRebootHostsUnclear());
  if (control.at_once > kMaxHostsPerRequest)
    return refuse(code::kRebootOptionTooLarge("the number of hosts at once", kMaxHostsPerRequest));
  if (control.timeout_s > kMaxRebootTimeoutS)
    return refuse(code::kRebootOptionTooLarge("the timeout in seconds", kMaxRebootTimeoutS));
  if (control.reason.size() > kMaxReasonBytes)
    return refuse(code::kRebootOptionTooLarge("the reason's length in bytes", kMaxReasonBytes));
  return {};
}

Result control_reboots(ApplyContext& context, const Identity& who, const HostControl& control) {
  std::set<std::string> names(control.hosts.begin(), control.hosts.end());
  if (!control.name.empty()) names.insert(control.name);
  if (control.all)
    for (const auto& [name, host] : context.tables.hosts.all()) names.insert(names.end(), name);
  std::vector<Host*> hosts;
  std::vector<std::string> issued;
  for (const std::string& name : names) {
    Host* const host = context.tables.hosts.find(name);
    if (host == nullptr) return refuse(code::kNoSuchHost(name));
    if (host->is_changing_power() && control.all) continue;
    if (host->is_changing_power())
      return refuse(code::kHostNotRunning(name, name_of(host->instance_of_pool->phase)));
    if (host->reboot->issued())
      issued.push_back(name);
    else
      hosts.push_back(host);
  }
  const bool cancels = control.action == HostAction::kCancelReboot;
  if (cancels && hosts.empty() && !issued.empty())
    return refuse(code::kHostIsRebooting(issued.front()));
  Result result =
      cancels ? cancel_reboots(context, hosts) : request_reboots(context, who, control, hosts);
  if (result.status == 0 && !issued.empty())
    result.message = extended(result.message, code::kRebootsUnderWay(fold(issued)));
  return result;
}

void fail_overdue_reboot(ApplyContext& context, Host& host) {
  if (!host.reboot->is_overdue(context.now_ms)) return;
  fail_reboot(context, host,
              host.reboot->issued() ? code::kRebootTimedOut(host.reboot->timeout_s)
                                    : code::kRebootUnhealthy(host.attrs.fault));
}

CodedText drop_reboot(ApplyContext& context, Host& host) {
  if (host.reboot.empty()) return {};
  if (host.reboot->issued()) return code::kRebootsUnderWay(host.attrs.name);
  const bool was_waiting = host.reboot->waiting();
  set_reboot(context, host, {});
  return was_waiting ? code::kRebootCancelledByUndrain(host.attrs.name) : CodedText();
}

Index follow_reboot(ApplyContext& context, Host& host, const Join& join, bool new_boot) {
  if (host.reboot.empty() || host.reboot->failed()) return 0;
  if (new_boot) {
    HostReboot reboot = host.reboot;
    if (reboot.waiting()) reboot.issued_ms = context.now_ms;
    reboot.phase = RebootPhase::kChecking;
    set_reboot(context, host, std::move(reboot));
  }
  if (host.reboot->phase == RebootPhase::kChecking) {
    if (host.attrs.fault.empty()) complete_reboot(context, host);
  } else if (!host.attrs.can_reboot) {
    fail_reboot(context, host, code::kRebootProgramRemoved());
  } else if (host.reboot->issued() && join.failed_reboot == host.reboot->order) {
    fail_reboot(context, host, code::kRebootProgramFailed(join.reboot_error));
  }
  return host.reboot->issued() ? host.reboot->order : 0;
}

void issue_reboots(ApplyContext& context) {
  if (!may_issue_reboots(context)) return;
  HostTable& hosts = context.tables.hosts;
  size_t under_way = 0;
  for (const auto& [name, host] : hosts.all())
    if (host.reboot->phase >= RebootPhase::kIssued) ++under_way;
  for (const auto& [name, host] : hosts.all()) {
    if (!awaits_only_its_turn(host) || under_way >= host.reboot->at_once ||
        has_live_records(context.tables.jobs, name))
      continue;
    HostReboot reboot = host.reboot;
    reboot.phase = RebootPhase::kIssued;
    reboot.issued_ms = context.now_ms;
    reboot.order = context.index;
    set_reboot(context, *hosts.find(name), std::move(reboot));
    ++under_way;
  }
}

}  // namespace xce::state
