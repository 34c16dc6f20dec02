#include "controller/consensus/takeover.h"

#include <spdlog/spdlog.h>

#include <string>
#include <utility>

namespace xce::consensus {

void Takeover::on_primary_heard(NodeId primary, uint64_t term) {
  if (primary == failover_.primary() && term == failover_.term()) failover_.set_suspecting(false);
}

bool Takeover::on_gone(NodeId peer) {
  return peer == failover_.primary() && suspect("no longer running");
}

bool Takeover::suspect(const char* why) {
  if (failover_.suspecting()) return false;
  failover_.set_suspecting(true);
  if (!failover_.suspecting()) return false;
  applied_at_suspicion_ = applier_->progress();
  spdlog::warn("consensus: the primary (node {}) is {}; asking the other nodes to confirm",
               failover_.primary(), why);
  tell_suspicion();
  return true;
}

void Takeover::on_connected() {
  if (failover_.suspecting()) tell_suspicion();
}

void Takeover::on_suspect(NodeId from, const Suspect& suspect) {
  failover_.on_suspect(from, suspect.term, suspect.primary,
                       {suspect.last_term, suspect.last_index, suspect.applied}, raft_->now_ms());
}

void Takeover::on_handed_over(const xce_core_message& message) {
  handed_over_ = message;
  handed_over_until_ms_ =
      raft_->now_ms() + static_cast<uint64_t>(raft_->options().election_timeout_ms);
}

void Takeover::tell_suspicion() {
  told_ms_ = raft_->now_ms();
  const MemoryLog& log = raft_->log().memory();
  const Suspect suspect = {failover_.term(), failover_.primary(), log.last_term(), log.last_index(),
                           applied_at_suspicion_};
  for (const Member& peer : raft_->configurations().members().all) {
    if (peer.id == raft_->options().self || peer.id == suspect.primary) continue;
    std::string frame;
    append_suspect_frame(suspect, &frame);
    raft_->outbox().send(peer.id, std::move(frame));
  }
}

uint64_t Takeover::due_ms() const {
  return failover_.suspecting() ? told_ms_ + kSuspicionRepeatMs : failover_.next_look_ms();
}

// Called after every event. In particular it comes again after each completed write: the core
// ignores the request to stand while entries are on their way to the disk.
bool Takeover::step() {
  if (failover_.silent(raft_->now_ms())) suspect("not responding");
  const bool stands = take_over();
  return (raft_->running() && stand()) || stands;
}

bool Takeover::take_over() {
  if (handed_over_until_ms_ == 0) return false;
  if (xce_core_state(raft_->core()) != XCE_STATE_FOLLOWER ||
      xce_core_term(raft_->core()) != handed_over_.term ||
      raft_->now_ms() > handed_over_until_ms_) {
    handed_over_until_ms_ = 0;
    return false;
  }
  return raft_->receive(handed_over_, "taking over") != XCE_CORE_BAD_MESSAGE && raft_->running() &&
         xce_core_state(raft_->core()) == XCE_STATE_CANDIDATE;
}

bool Takeover::stand() {
  if (!failover_.suspecting()) return false;
  if (raft_->now_ms() - told_ms_ >= kSuspicionRepeatMs) tell_suspicion();
  const MemoryLog& log = raft_->log().memory();
  const LogPosition own{log.last_term(), log.last_index(), applied_at_suspicion_};
  if (!failover_.should_stand(own, xce_core_voters(raft_->core()), raft_->now_ms()) ||
      xce_core_state(raft_->core()) != XCE_STATE_FOLLOWER ||
      !xce_core_is_voter(raft_->core(), raft_->options().self))
    return false;
  xce_core_message stand{};
  stand.type = XCE_MSG_TIMEOUT_NOW;
  stand.peer = failover_.primary();
  stand.term = failover_.term();
  stand.last_log_index = own.index;
  stand.last_log_term = own.term;
  return raft_->receive(stand, "standing for election") != XCE_CORE_BAD_MESSAGE &&
         raft_->running() && xce_core_state(raft_->core()) == XCE_STATE_CANDIDATE;
}

}  // namespace xce::consensus
