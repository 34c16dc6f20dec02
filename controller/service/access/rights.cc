#include "controller/service/access/rights.h"

#include <algorithm>

#include "controller/state/state.h"
#include "model/codes/ledger.h"
#include "model/codes/pools.h"
#include "model/codes/service.h"

namespace xce::service {

bool may_ask(Role role, OpCode ask, CodedText* why) {
  const auto only = [&](bool allowed, code::Code<2> refusal) {
    if (!allowed) *why = refusal(name_of(ask), name_of(role));
    return allowed;
  };
  switch (ask) {
    case OpCode::kNotify:
    case OpCode::kUpdateResvals: return only(role == Role::kWorker, code::kOperationForWorkers);
    case OpCode::kJobLogData:
      return only(role == Role::kWorker || role == Role::kScheduler, code::kOperationForDaemons);
    case OpCode::kJobDispatch:
    case OpCode::kEstimates:
    case OpCode::kSetPendReason:
      return only(role == Role::kScheduler, code::kOperationForSchedulers);
    case OpCode::kJobSubmit:
      if (role == Role::kWorker) return true;  // the state machine accepts only its ssh steps
      [[fallthrough]];
    case OpCode::kQueueCtrl:
    case OpCode::kHostCtrl:
    case OpCode::kLimitCtrl:
    case OpCode::kLedgerCtrl:
    case OpCode::kTokenCtrl:
    case OpCode::kTokenList:
    case OpCode::kCertificateCtrl:
    case OpCode::kCertificateList:
    case OpCode::kServiceCtrl:
    case OpCode::kServiceList:
    case OpCode::kAccessRead:
    case OpCode::kAuditRead:
    case OpCode::kConfigChange:
    case OpCode::kReservationCtrl:
    case OpCode::kRunTask:
    case OpCode::kMemberCtrl:
    case OpCode::kBackup:
    case OpCode::kBackupRead:
      return only(role == Role::kUser || role == Role::kApiserver, code::kOperationForUsers);
    case OpCode::kPolicyCtrl:
    case OpCode::kJobPreview:
    case OpCode::kJobCtrl: return only(role != Role::kWorker, code::kOperationNotForWorkers);
    default: return true;
  }
}

bool may_see(const Job& job, const Identity& who) {
  switch (who.role) {
    case Role::kUser:
      return who.user == job.spec.user || state::has_right(who, authz::Right::kJobContents);
    case Role::kApiserver: return true;  // for an administrator: others' requests are their own
    case Role::kWorker:
      return std::any_of(job.allocs.begin(), job.allocs.end(),
                         [&](const Alloc& alloc) { return alloc.host == who.name; });
    default: return false;
  }
}

bool may_change(const Identity& who, const Op& op, CodedText* why) {
  using authz::Right;
  const auto needs = [&](Right right, code::Code<0> refusal) {
    if (state::has_right(who, right)) return true;
    *why = refusal();
    return false;
  };
  if (std::holds_alternative<QueueControl>(op))
    return needs(Right::kQueues, code::kQueueChangeNeedsAdmin);
  if (std::holds_alternative<HostControl>(op))
    return needs(Right::kHosts, code::kHostChangeNeedsAdmin);
  if (std::holds_alternative<ReservationControl>(op))
    return needs(Right::kReservations, code::kReservationChangeNeedsAdmin);
  if (std::holds_alternative<LimitControl>(op))
    return needs(Right::kPolicies, code::kLimitChangeNeedsAdmin);
  if (const auto* const control = std::get_if<PolicyControl>(&op))
    return (who.with_roles && state::right_for(*control) == Right::kAccounts) ||
           needs(state::right_for(*control), code::kPolicyChangeNeedsAdmin);
  if (std::holds_alternative<ConfigChange>(op))
    return needs(Right::kConfiguration, code::kConfigChangeNeedsAdmin);
  if (std::holds_alternative<LedgerCorrection>(op))
    return needs(Right::kUsage, code::kCorrectionNeedsAdmin);
  if (std::holds_alternative<CertificateControl>(op) &&
      !state::has_right(who, Right::kControllers)) {
    *why = authz::role_required(Right::kControllers);
    return false;
  }
  if (std::holds_alternative<PoolControl>(op) && who.role != Role::kWorker)
    return needs(Right::kHosts, code::kPoolChangeDenied);
  return true;
}

CodedText doubt_voucher(const Identity& who, const HostNames& login_hosts,
                        const state::State& state) {
  if (who.voucher == Role::kNone) return {};
  if (who.uid == kNobodyId) return code::kRootNeedsCertificate();
  if (who.voucher != Role::kWorker || login_hosts.contains(who.name) ||
      state.runs_on(who.name, who.user, who.uid))
    return {};
  return code::kHostAccessReadOnly(who.name, who.user);
}

}  // namespace xce::service
