// Lengthens elections on slow disks. PURE.
//
// A candidate stores its vote before it asks for others, and each voter stores its vote before it
// answers. If that takes longer than the election timeout, every election is abandoned before it
// can succeed. So a node that has stored a term or a vote, and knows no primary, waits two to four
// times as long as the slowest vote that it has seen since the last working primary. That wait also
// doubles with each further term. On fast disks it is over before Raft's own timeout.
#ifndef XCE_CONTROLLER_CONSENSUS_CORE_VOTE_PACE_H_
#define XCE_CONTROLLER_CONSENSUS_CORE_VOTE_PACE_H_

#include <cstdint>

namespace xce::consensus {

// A vote that takes longer counts as this long, so a node waits at most four times as long.
inline constexpr uint64_t kSlowestVoteMs = 2500;

class VotePace {
 public:
  // This node has begun to store `term` or a vote in it.
  void on_storing(uint64_t term, uint64_t now_ms);
  // Everything that it has begun to store is on disk. `random` may be any number.
  void on_stored(uint64_t election_timeout_ms, uint64_t now_ms, uint64_t random);
  // A voter has answered this node's request for a vote in the current term.
  void on_answer(uint64_t now_ms);
  // An entry of the current term is committed, so the next election starts afresh.
  void on_settled() { terms_ = 0; }

  bool storing() const { return storing_; }
  // No election timeout before this time, nor while storing().
  uint64_t not_before_ms() const { return not_before_ms_; }
  // Of the elections under way, or else of those that chose the primary.
  uint64_t slowest_vote_ms() const { return slowest_ms_; }

 private:
  void note_duration(uint64_t now_ms);

  bool storing_ = false;
  uint64_t term_ = 0;
  unsigned terms_ = 0;     // since on_settled()
  uint64_t since_ms_ = 0;  // when the write began; after it, when it ended
  uint64_t slowest_ms_ = 0;
  uint64_t not_before_ms_ = 0;
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_CORE_VOTE_PACE_H_
