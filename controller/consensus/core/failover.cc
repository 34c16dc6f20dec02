#include "controller/consensus/core/failover.h"

#include <algorithm>
#include <tuple>

namespace xce::consensus {

Failover::Failover(uint64_t self, uint64_t heartbeat_ms, uint64_t election_timeout_ms)
    : self_(self),
      look_ms_(2 * heartbeat_ms),
      most_silent_ms_(std::max(election_timeout_ms * 3 / 4, 7 * heartbeat_ms)) {}

void Failover::observe(uint64_t term, uint64_t primary) {
  if (term == term_ && primary == primary_) return;
  term_ = term;
  primary_ = primary;
  suspecting_ = false;
  silent_ms_ = 0;
  others_.clear();
}

void Failover::heard(uint64_t now_ms) {
  looked_ms_ = now_ms;
  silent_ms_ = 0;
}

bool Failover::silent(uint64_t now_ms) {
  silent_ms_ += std::min(now_ms - looked_ms_, look_ms_);
  looked_ms_ = now_ms;
  return follows() && silent_ms_ >= most_silent_ms_;
}

uint64_t Failover::next_look_ms() const {
  if (!follows()) return UINT64_MAX;
  return looked_ms_ + std::min(look_ms_, most_silent_ms_ - std::min(silent_ms_, most_silent_ms_));
}

void Failover::set_suspecting(bool suspecting) { suspecting_ = suspecting && follows(); }

void Failover::on_suspect(uint64_t from, uint64_t term, uint64_t primary, LogPosition position,
                          uint64_t now_ms) {
  if (term != term_ || primary != primary_ || primary == 0 || from == primary || from == self_)
    return;
  others_[from] = {position, now_ms};
}

bool Failover::should_stand(LogPosition own, unsigned voters, uint64_t now_ms) const {
  if (!suspecting_) return false;
  unsigned suspects = 1;
  for (const auto& [id, claim] : others_) {
    if (now_ms - claim.made_ms > kSuspicionLifetimeMs) continue;
    suspects++;
    if (std::tie(claim.position.term, claim.position.index, claim.position.applied, id) >
        std::tie(own.term, own.index, own.applied, self_))
      return false;
  }
  return suspects > voters / 2;
}

}  // namespace xce::consensus
