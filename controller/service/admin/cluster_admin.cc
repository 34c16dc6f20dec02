#include "controller/service/admin/cluster_admin.h"

#include <string>
#include <utility>
#include <vector>

#include "model/codes/coded_status.h"
#include "model/codes/service.h"
#include "spdlog/spdlog.h"
#include "xce/config.h"

namespace xce::service {
namespace {

constexpr uint64_t kDeadlineMarginMs = 600;  // for the answer to reach the caller in time

}  // namespace

void ClusterAdmin::serve(const Request& request) {
  if (std::get<MemberControl>(request.what).action == MemberControl::kTransfer)
    transfer(request);
  else
    change_members(request);
}

// Membership changes are not deduplicated by sessions. A repeated request finds its change in the
// log, either finished or in progress.
void ClusterAdmin::change_members(const Request& request) {
  const consensus::MemberChange change{std::get<MemberControl>(request.what), request.resent,
                                       request.session_start_index};
  const std::vector<consensus::Member>& members = replica_->members().all;
  if (change.action == MemberControl::kAdd && members.size() == 1 && node_->port() != 0 &&
      members.front().host == XCE_DEFAULT_HOST && members.front().port != node_->port()) {
    replies_->fail(request, code::kControllerNotAdvertised(XCE_DEFAULT_HOST));
    return;
  }
  const uint64_t key = next_key_++;
  waiting_.emplace(key, request);
  replica_->change_members(change, [this, key](const absl::Status& status) {
    const auto waiting = waiting_.extract(key);  // empty if expire() has answered it
    if (!waiting.empty()) answer_change(waiting.mapped(), status);
  });
}

void ClusterAdmin::answer_change(const Request& request, const absl::Status& status) {
  switch (status.code()) {
    case absl::StatusCode::kOk:
      replies_->audit(request, "");
      replies_->succeed(request);
      return;
    case absl::StatusCode::kUnavailable:  // another node is the primary, or soon will be
      replies_->send(request, replies_->refusal_to(request));
      return;
    case absl::StatusCode::kCancelled:
      // The change may have been made. A closed connection means that, and the client resends.
      replies_->post(CloseConn{request.conn, true, ""});
      return;
    default: replies_->fail(request, coded_text_of(status));
  }
}

void ClusterAdmin::expire(uint64_t now_ms) {
  for (auto it = waiting_.begin(); it != waiting_.end();) {
    const Request& request = it->second;
    if (request.deadline_ms == 0 || now_ms + kDeadlineMarginMs < request.deadline_ms) {
      ++it;
      continue;
    }
    Answer late = replies_->answer_to(request);
    late.refuse(code::kMembershipChangeContinues(std::get<MemberControl>(request.what).node_id));
    late.outcome = kUnknown;
    replies_->send(request, std::move(late));
    it = waiting_.erase(it);
  }
}

void ClusterAdmin::transfer(const Request& request) {
  const uint64_t to = std::get<MemberControl>(request.what).node_id;
  if (to != 0 && replica_->members().find(to) == nullptr) {
    replies_->fail(request, code::kHandoverNoSuchController(to));
    return;
  }
  if (to == node_->id()) {  // possibly a resend after the transfer closed the connection
    replies_->succeed(request);
    return;
  }
  spdlog::info("handing the primary role over at the request of {}", request.who->user);
  replica_->transfer(to, [this, request](const absl::Status& status) {
    if (status.ok()) {
      replies_->audit(request, "");
      replies_->succeed(request);
      return;
    }
    const CodedText why = coded_text_of(status, code::kHandoverFailed);
    spdlog::warn("hand-over: {}", why.text());
    replies_->fail(request, why.with_text(why.text() + "; see 'xce cluster status'"));
  });
}

}  // namespace xce::service
