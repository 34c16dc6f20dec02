#include "controller/service/access/owner.h"

#include <memory>
#include <utility>
#include <variant>

#include "controller/state/state.h"

namespace xce::service {
namespace {

bool may_need_privileges(const Request& request) {
  const Op* const op = std::get_if<Op>(&request.what);
  if (op == nullptr)
    return request.ask == OpCode::kLimitList || request.ask == OpCode::kConfigRead ||
           request.ask == OpCode::kWorkload || request.ask == OpCode::kAccessRead ||
           request.ask == OpCode::kTokenList || request.ask == OpCode::kAuditRead ||
           request.ask == OpCode::kCertificateList;
  if (const auto* const spec = std::get_if<JobSpec>(op))
    return spec->priority > 0 || !spec->options->admin_comment.empty();
  if (const auto* const control = std::get_if<JobControl>(op))
    return control->action == JobAction::kModify || control->action == JobAction::kRelease ||
           control->action == JobAction::kResume || control->action == JobAction::kRequeue;
  return !std::holds_alternative<Join>(*op);
}

}  // namespace

bool is_owner(uint32_t owner_uid, const Identity& who) {
  return who.role == Role::kUser && who.voucher == Role::kNone && who.uid == owner_uid &&
         who.uid != kNobodyId;
}

void promote_owner(uint32_t owner_uid, Request* request) {
  const Identity& who = *request->who;
  if (!is_owner(owner_uid, who) || state::is_privileged(who) || !may_need_privileges(*request))
    return;
  Identity administrator = who;
  administrator.role = Role::kApiserver;
  administrator.is_owner = true;
  request->who = std::make_shared<const Identity>(std::move(administrator));
}

}  // namespace xce::service
