#include "controller/service/replies.h"

#include "absl/strings/str_cat.h"
#include "controller/service/writes/cluster_identity.h"
#include "libxce/base/host_port.h"
#include "libxce/codes/service.h"

namespace xce::service {

Answer Replies::answer_to(ConnId conn, uint64_t seq, OpCode ask) const {
  Answer answer;
  answer.conn = conn;
  answer.seq = seq;
  answer.term = node_->role().term;
  answer.index = state_->applied();
  answer.cluster_id = public_cluster_id(*state_, *replica_);
  answer.ask = ask;
  answer.counted = !is_one_way(ask);
  return answer;
}

Answer Replies::answer_to(const Request& request) const {
  Answer answer = answer_to(request.conn, request.seq, request.ask);
  if (request.who->role == Role::kWorker)
    answer.spread_ms = reconnect_spread_ms(*options_, state_->hosts().size());
  return answer;
}

Answer Replies::refusal_to(const Request& request) const {
  Answer answer = answer_to(request);
  fill_refusal(&answer);
  return answer;
}

void Replies::fill_refusal(Answer* answer) const {
  const uint64_t self = node_->id();
  const consensus::RoleInfo& role = node_->role();
  if (!node_->disk_ok()) {
    answer->refuse(code::kControllerOutOfService(self, node_->disk()));
    return;
  }
  switch (role.role) {
    case consensus::NodeRole::kLeader: answer->refuse(code::kControllerCatchingUp(self)); return;
    case consensus::NodeRole::kCandidate: answer->refuse(code::kControllerElecting(self)); return;
    case consensus::NodeRole::kUnavailable: answer->refuse(code::kControllerStarting(self)); return;
    case consensus::NodeRole::kFollower: break;
  }
  const consensus::Member* const primary = replica_->members().find(role.leader);
  if (primary != nullptr && role.leader != self) {
    answer->redirect_host = primary->host;
    answer->redirect_port = primary->port;
    answer->refuse(
        code::kRedirectToPrimary(self, role.leader, address_text(primary->host, primary->port)));
    return;
  }
  answer->refuse(code::kNoKnownPrimary(self));
}

void Replies::fail(const Request& request, CodedText refusal) {
  Answer failed = answer_to(request);
  failed.refuse(std::move(refusal));
  send(request, std::move(failed));
}

void Replies::send(const Request& request, Answer answer) {
  if (is_denial(answer.status, answer.message)) audit(request, answer.message);
  send_result(std::move(answer));
}

void Replies::audit_reported_denial(const Request& request) {
  const auto& denial = std::get<AuditDenial>(request.what);
  if (auditor_ != nullptr)
    auditor_->noted(state_->applied(), time_->time_ms(), *request.who, denial.what, denial.why);
  succeed(request);
}

void Replies::audit(const Request& request, const std::string& refusal) {
  if (auditor_ == nullptr) return;
  std::string what = name_of(request.ask);
  if (const auto* member = std::get_if<MemberControl>(&request.what)) {
    static constexpr const char* kVerbs[] = {"add", "remove", "replace", "hand over to"};
    what = absl::StrCat(kVerbs[member->action], " controller ", member->node_id);
  }
  auditor_->noted(state_->applied(), time_->time_ms(), *request.who, what, refusal);
}

}  // namespace xce::service
