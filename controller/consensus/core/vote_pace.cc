#include "controller/consensus/core/vote_pace.h"

#include <algorithm>

namespace xce::consensus {
namespace {

constexpr unsigned kQuickTerms = 2;  // one split vote does not suggest slow disks
constexpr unsigned kMostDoublings = 3;

}  // namespace

void VotePace::on_storing(uint64_t term, uint64_t now_ms) {
  if (terms_ == 0) slowest_ms_ = 0;
  if (terms_ == 0 || term != term_) ++terms_;
  term_ = term;
  storing_ = true;
  since_ms_ = now_ms;
}

void VotePace::on_stored(uint64_t election_timeout_ms, uint64_t now_ms, uint64_t random) {
  note_duration(now_ms);
  storing_ = false;
  since_ms_ = now_ms;
  uint64_t wait_ms = 2 * slowest_ms_;
  if (terms_ > kQuickTerms) {
    const uint64_t doubled_ms = election_timeout_ms
                                << std::min(terms_ - kQuickTerms, kMostDoublings);
    wait_ms = std::clamp(doubled_ms, wait_ms, 2 * kSlowestVoteMs);
  }
  not_before_ms_ = now_ms + wait_ms + random % (wait_ms + 1);
}

void VotePace::on_answer(uint64_t now_ms) {
  if (!storing_) note_duration(now_ms);
}

void VotePace::note_duration(uint64_t now_ms) {
  slowest_ms_ = std::clamp(now_ms - since_ms_, slowest_ms_, kSlowestVoteMs);
}

}  // namespace xce::consensus
