#include "controller/service/replies.h"

#include "absl/strings/str_cat.h"
#include "libxce/base/host_port.h"
#include "xce/errnox.h"

namespace xce::service {

Answer Replies::answer_to(ConnId conn, uint64_t seq, OpCode ask) const {
  Answer answer;
  answer.conn = conn;
  answer.seq = seq;
  answer.term = node_->role().term;
  answer.index = state_->applied();
  answer.cluster_id = replica_->cluster_id();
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
  answer->outcome = kNotApplied;
  answer->status = E_XCE_NOT_READY;
  if (!node_->disk_ok()) {
    answer->message = absl::StrCat("controller ", self, " is out of service: ", node_->disk());
    return;
  }
  switch (role.role) {
    case consensus::NodeRole::kLeader:
      answer->message =
          absl::StrCat("controller ", self, " was just elected and is catching up; try again");
      return;
    case consensus::NodeRole::kCandidate:
      answer->message = absl::StrCat("controller ", self, " is electing a primary; try again");
      return;
    case consensus::NodeRole::kUnavailable:
      answer->message = absl::StrCat("controller ", self, " is starting; try again");
      return;
    case consensus::NodeRole::kFollower: break;
  }
  const consensus::Member* const primary = replica_->members().find(role.leader);
  if (primary != nullptr && role.leader != self) {
    answer->redirect_host = primary->host;
    answer->redirect_port = primary->port;
    answer->status = E_XCE_REDIRECT;
    answer->message =
        absl::StrCat("controller ", self, " is a standby; the primary is controller ", role.leader,
                     " at ", address_text(answer->redirect_host, answer->redirect_port));
    return;
  }
  answer->status = E_XCE_NOMASTER;
  answer->message =
      absl::StrCat("controller ", self, " is a standby and does not know of a primary; try again");
}

void Replies::fail(const Request& request, int32_t status, std::string message) {
  if (status == E_XCE_PERM) audit(request, message);
  Answer failed = answer_to(request);
  failed.status = status;
  failed.message = std::move(message);
  failed.outcome = status == E_XCE_OUTCOME_UNKNOWN ? kUnknown : kNotApplied;
  send(std::move(failed));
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
