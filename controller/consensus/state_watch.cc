// The comparison of the controllers' states, and its limits.
//
// A controller computes digests only while the cluster version equals its own release. Patch
// releases must therefore not change how digests are computed. Digests omit archived jobs, and also
// reasons and messages, whose wording may differ.
// - While a controller catches up with the log, only its newest digest is compared.
// - A primary with a wrong state keeps answering until the difference is found. If it sends a
//   snapshot to a standby meanwhile, those two can outvote the correct third controller.
#include "controller/consensus/state_watch.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace xce::consensus {

void StateWatch::on_own_digest(const StateDigest& digest) {
  const NodeId self = raft_->options().self;
  std::string frame;
  append_digest_frame(digest, &frame);
  for (const Member& peer : raft_->configurations().members().all) {
    if (peer.id != self && raft_->outbox().can_send(peer.id)) raft_->outbox().send(peer.id, frame);
  }
  on_digest(self, digest);
}

void StateWatch::on_digest(NodeId from, const StateDigest& digest) {
  DigestVotes::Verdict verdict = votes_.add(from, digest, raft_->configurations().members());
  if (!verdict.differ) return;
  if (verdict.outvoted.count(raft_->options().self) != 0) {
    outvoted_at_ = std::max(outvoted_at_, digest.index);
  }
  if (digest.index < index_) return;
  const bool is_news = verdict.outvoted != outvoted_ || alarm().empty();
  if (std::exchange(index_, digest.index) != digest.index) ++mismatches_;
  seen_ms_ = raft_->now_ms();
  outvoted_ = std::move(verdict.outvoted);
  if (is_news) spdlog::error("consensus: {}", alarm());
}

std::string StateWatch::alarm() const {
  if (index_ == 0 || raft_->now_ms() - seen_ms_ >= kAlarmMs) return "";
  if (outvoted_.empty()) {
    return absl::StrCat("the states of the controllers differ after log entry ", index_,
                        ", and no majority agrees on one; start any controller that is down");
  }
  return absl::StrCat("the state of controller ", absl::StrJoin(outvoted_, " and "),
                      " differs from the majority after log entry ", index_,
                      "; such a controller repairs itself, but check its memory and report this");
}

}  // namespace xce::consensus
