#include "controller/consensus/hand_over.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <string>
#include <utility>

#include "controller/consensus/core/failover.h"
#include "model/codes/coded_status.h"
#include "model/codes/service.h"

namespace xce::consensus {
namespace {

constexpr uint64_t kStallMs = 1500;        // of the disk of a primary, before it looks for another
constexpr uint64_t kLeaveAgainMs = 10000;  // disks that are all slow must not pass the role around
constexpr uint64_t kOfferAgainMs = 250;    // the others may be loading, too

void log_failure(const absl::Status& status) {
  if (!status.ok())
    spdlog::warn("consensus: could not hand the primary role over to a standby: {}",
                 std::string(status.message()));
}

}  // namespace

void HandOver::begin(NodeId to, Done done) {
  if (!raft_->running() || !raft_->leads()) {
    done(coded_status(absl::StatusCode::kFailedPrecondition, code::kHandoverNotPrimary()));
    return;
  }
  if (transfer_) {
    done(coded_status(absl::StatusCode::kFailedPrecondition, code::kHandoverRunning()));
    return;
  }
  if (to == 0) {
    uint64_t best = 0;
    for (const Member& peer : raft_->configurations().members().all) {
      if (!raft_->reaches_voter(peer.id)) continue;
      const uint64_t match = xce_core_match(raft_->core(), peer.id);
      if (to == 0 || match > best) {
        to = peer.id;
        best = match;
      }
    }
  }
  if (to == 0 || !raft_->reaches_voter(to)) {
    done(coded_status(absl::StatusCode::kFailedPrecondition,
                      to == 0 ? code::kHandoverNoStandby() : code::kHandoverStandbyOffline(to)));
    return;
  }
  xce_core_update update;
  const int rv = xce_core_transfer(raft_->core(), raft_->now_ms(), to, &update);
  if (rv != XCE_CORE_OK) {
    done(absl::FailedPreconditionError(xce_core_strerror(rv)));
    return;
  }
  const auto patience_ms = 2 * static_cast<uint64_t>(raft_->options().election_timeout_ms);
  transfer_ = Transfer{to, raft_->now_ms() + patience_ms, std::move(done)};
  raft_->carry_out(rv, update, "a hand-over");
}

void HandOver::check() {
  if (!transfer_) return;
  const RoleInfo& role = raft_->role();
  if (role.role == NodeRole::kLeader) {
    if (xce_core_transferee(raft_->core()) == 0)
      end(coded_status(absl::StatusCode::kDeadlineExceeded,
                       code::kHandoverTimedOut(transfer_->to)));
  } else if (role.leader == transfer_->to) {
    end(absl::OkStatus());
  } else if (role.leader != 0) {
    end(coded_status(absl::StatusCode::kUnavailable, code::kHandoverOtherPrimary(role.leader)));
  } else if (raft_->now_ms() >= transfer_->deadline_ms) {
    end(coded_status(absl::StatusCode::kUnavailable, code::kHandoverNoPrimaryYet()));
  }
}

void HandOver::refuse(const absl::Status& status) {
  if (transfer_) end(status);
}

void HandOver::end(const absl::Status& status) {
  const Done done = std::move(transfer_->done);
  transfer_.reset();
  done(status);
}

void HandOver::leave_to_a_faster_disk() {
  const uint64_t now = raft_->now_ms();
  const uint64_t stalled_ms = raft_->log().stalled_ms(now);
  // Where the disks were all slow in the last election, a write that takes as long is no stall.
  const uint64_t most_ms = std::max(kStallMs, 4 * raft_->slowest_vote_ms());
  if (stalled_ms < most_ms || now < not_before_ms_ || transfer_ || !raft_->leads()) return;
  bool another = false;
  for (const Member& peer : raft_->configurations().members().all)
    another = another || (raft_->reaches_voter(peer.id) &&
                          xce_core_match(raft_->core(), peer.id) > raft_->log().stored());
  if (!another) return;
  not_before_ms_ = now + kLeaveAgainMs;
  spdlog::error(
      "consensus: a write to {} has been stalled for {} ms; handing the primary role over to "
      "another controller. No data is lost. Check the disk",
      raft_->options().data_dir, stalled_ms);
  begin(0, log_failure);
}

bool HandOver::leave_until_loaded(const PeerReports& reports, uint64_t progress) {
  if (!raft_->leads() || raft_->role().ready || transfer_ || raft_->now_ms() < next_offer_ms_)
    return false;
  const bool loading = progress < raft_->applied();
  const auto is_behind = [&](NodeId id) {
    const auto report = reports.find(id);
    return loading && report != reports.end() && report->second.applied_ms != 0 &&
           report->second.applied <= progress &&
           raft_->now_ms() - report->second.applied_ms <= kSuspicionLifetimeMs;
  };
  std::vector<NodeId> others;
  for (const Member& peer : raft_->configurations().members().all)
    if (raft_->reaches_voter(peer.id) && !is_behind(peer.id)) others.push_back(peer.id);
  if (others.empty()) return false;
  next_offer_ms_ = raft_->now_ms() + kOfferAgainMs;
  begin(others[offers_++ % others.size()], log_failure);
  return true;
}

bool HandOver::leave_to_who_has_applied(const PeerReports& reports) {
  const RoleInfo role = raft_->role();
  if (role.role != NodeRole::kLeader || role.ready || transfer_ || left_in_term_ == role.term)
    return false;
  NodeId best = 0;
  uint64_t most = raft_->applied();
  for (const auto& [id, report] : reports) {
    if (report.applied <= most || raft_->now_ms() - report.applied_ms > kSuspicionLifetimeMs ||
        !raft_->reaches_voter(id))
      continue;
    best = id;
    most = report.applied;
  }
  if (best == 0) return false;
  left_in_term_ = role.term;
  spdlog::info(
      "consensus: controller {} still has {} log entries to apply; handing the primary role over "
      "to controller {}, which is up to date",
      raft_->options().self, raft_->commit() - raft_->applied(), best);
  begin(best, log_failure);
  return true;
}

}  // namespace xce::consensus
