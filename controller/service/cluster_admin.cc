#include "controller/service/cluster_admin.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "spdlog/spdlog.h"
#include "xce/config.h"
#include "xce/errnox.h"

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
    replies_->fail(request, E_XCE_INVALID,
                   "cannot add a controller: this controller was created with --single, so its "
                   "advertised address is " XCE_DEFAULT_HOST
                   "; restart it with --advertise HOST:PORT first");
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
  int32_t error = E_XCE_INVALID;
  switch (status.code()) {
    case absl::StatusCode::kOk:
      replies_->audit(request, "");
      replies_->succeed(request);
      return;
    case absl::StatusCode::kUnavailable:  // another node is the primary, or soon will be
      replies_->send(replies_->refusal_to(request));
      return;
    case absl::StatusCode::kCancelled:
      // The change may have been made. A closed connection means that, and the client resends.
      replies_->post(CloseConn{request.conn, true, ""});
      return;
    case absl::StatusCode::kNotFound: error = E_XCE_NOENT; break;
    case absl::StatusCode::kAborted: error = E_XCE_BUSY; break;
    case absl::StatusCode::kUnknown: error = E_XCE_OUTCOME_UNKNOWN; break;
    default: break;
  }
  replies_->fail(request, error, std::string(status.message()));
}

void ClusterAdmin::expire(uint64_t now_ms) {
  for (auto it = waiting_.begin(); it != waiting_.end();) {
    const Request& request = it->second;
    if (request.deadline_ms == 0 || now_ms + kDeadlineMarginMs < request.deadline_ms) {
      ++it;
      continue;
    }
    Answer late = replies_->answer_to(request);
    late.status = E_XCE_BUSY;
    late.outcome = kUnknown;
    late.message = absl::StrCat("controller ", std::get<MemberControl>(request.what).node_id,
                                ": the change is in progress and continues automatically; 'xce "
                                "cluster status' shows when it is done");
    replies_->send(std::move(late));
    it = waiting_.erase(it);
  }
}

void ClusterAdmin::transfer(const Request& request) {
  const uint64_t to = std::get<MemberControl>(request.what).node_id;
  if (to != 0 && replica_->members().find(to) == nullptr) {
    replies_->fail(request, E_XCE_NOENT, absl::StrCat("there is no controller ", to));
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
    const std::string why(status.message());
    spdlog::warn("hand-over: {}", why);
    replies_->fail(request, E_XCE_BUSY, absl::StrCat(why, "; see 'xce cluster status'"));
  });
}

}  // namespace xce::service
