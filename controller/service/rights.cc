#include "controller/service/rights.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "controller/state/state.h"

namespace xce::service {

bool may_ask(Role role, OpCode ask, std::string* why) {
  const auto only = [&](bool allowed, const char* who) {
    if (!allowed)
      *why = absl::StrCat(name_of(ask), " is allowed only for ", who,
                          "; this connection's role is ", name_of(role));
    return allowed;
  };
  switch (ask) {
    case OpCode::kNotify:
    case OpCode::kUpdateResvals: return only(role == Role::kWorker, "workers");
    case OpCode::kJobLogData:
      return only(role == Role::kWorker || role == Role::kScheduler, "workers and schedulers");
    case OpCode::kJobDispatch:
    case OpCode::kEstimates:
    case OpCode::kSetPendReason: return only(role == Role::kScheduler, "schedulers");
    case OpCode::kJobSubmit:
      if (role == Role::kWorker) return true;  // the state machine accepts only its ssh steps
      [[fallthrough]];
    case OpCode::kQueueCtrl:
    case OpCode::kHostCtrl:
    case OpCode::kLimitCtrl:
    case OpCode::kConfigChange:
    case OpCode::kReservationCtrl:
    case OpCode::kRunTask:
    case OpCode::kMemberCtrl:
    case OpCode::kBackup:
    case OpCode::kBackupRead:
      return only(role == Role::kUser || role == Role::kApiserver, "users and apiservers");
    case OpCode::kPolicyCtrl:
    case OpCode::kJobCtrl: return only(role != Role::kWorker, "users, apiservers and schedulers");
    default: return true;
  }
}

bool may_see(const Job& job, const Identity& who) {
  switch (who.role) {
    case Role::kUser: return who.user == job.spec.user || state::is_privileged(who);
    case Role::kApiserver: return true;  // for an administrator: others' requests are their own
    case Role::kWorker:
      return std::any_of(job.allocs.begin(), job.allocs.end(),
                         [&](const Alloc& alloc) { return alloc.host == who.name; });
    default: return false;
  }
}

bool may_change(const Identity& who, const Op& op, std::string* why) {
  const char* what = std::holds_alternative<QueueControl>(op)         ? "queues"
                     : std::holds_alternative<HostControl>(op)        ? "hosts"
                     : std::holds_alternative<ReservationControl>(op) ? "reservations"
                     : std::holds_alternative<LimitControl>(op)       ? "limits"
                     : std::holds_alternative<PolicyControl>(op)      ? "accounts, QOS and licenses"
                     : std::holds_alternative<ConfigChange>(op)       ? "the configuration"
                                                                      : nullptr;
  if (what == nullptr || state::is_privileged(who)) return true;
  *why = absl::StrCat("only an administrator may change ", what);
  return false;
}

std::string doubt_voucher(const Identity& who, const HostNames& login_hosts,
                          const state::State& state) {
  if (who.voucher == Role::kNone) return "";
  if (who.uid == kNobodyId)
    return "root cannot authenticate from this host: run this on a controller, or use a "
           "certificate from 'xce pki issue'";
  if (who.voucher == Role::kController || login_hosts.contains(who.name) ||
      state.runs_on(who.name, who.user, who.uid))
    return "";
  return absl::StrCat("on host ", who.name, ", user ", who.user,
                      " has no job, so access from that host is read-only; use a login host, or "
                      "ask an administrator to add ",
                      who.name, " to login_hosts in /etc/xce/xce.toml on the controllers");
}

}  // namespace xce::service
