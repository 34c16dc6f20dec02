// Linearizable reads on the primary (docs/internals/consensus.md). PURE: this object
// says what to send or to append, and the node does it.
//
// A read is served once a majority of the voters has said, after it came, that it is still in the
// primary's term, and everything that was committed then is applied. Where the majority does not
// answer, or the primary has applied nothing of its own term yet, an entry of the primary's own, a
// barrier, serves instead. Reads that come meanwhile wait for the next question or barrier.
#ifndef XCE_CONTROLLER_CONSENSUS_READS_H_
#define XCE_CONTROLLER_CONSENSUS_READS_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <set>
#include <vector>

#include "controller/consensus/peers/peer_codec.h"
#include "controller/consensus/replica.h"

namespace xce::consensus {

class Reads {
 public:
  using Done = std::function<void(bool ok)>;

  // patience_ms: for the answers to a question.
  explicit Reads(uint64_t patience_ms) : patience_ms_(patience_ms) {}

  void add(Done done) { new_.push_back(std::move(done)); }
  // Whether next() may have something to do.
  bool waiting() const { return !new_.empty() || question_; }

  enum class Next {
    kNothing,
    kAsk,     // the other voters question()
    kBarrier  // append one, as the log's entry `end`
  };
  // What the leader of `term` is to do for the reads that wait. ready: it has applied an entry of
  // that term. commit, end: indexes of the newest committed entry and of the next one.
  Next next(uint64_t term, bool ready, uint64_t commit, uint64_t end, uint64_t now_ms);
  const LeaderQuestion& question() const { return question_->asked; }
  // Whether this answers the present question.
  bool on_answer(NodeId from, const LeaderQuestion& answer);

  // Answers the reads that can be answered by now. majority: whether these voters and this node are
  // more than half.
  void answer(const RoleInfo& role, uint64_t applied,
              const std::function<bool(const std::set<NodeId>&)>& majority);
  // Refuses the reads that came since the last next().
  void refuse_new();
  // The leadership was lost: refuses the reads that wait for a barrier.
  void refuse_barrier();
  void refuse_all();

 private:
  struct Question {
    LeaderQuestion asked;
    uint64_t index = 0;  // everything up to here must be applied as well
    uint64_t asked_ms = 0;
    std::set<NodeId> yes;
    std::vector<Done> reads;
  };
  struct Read {  // waits for a barrier
    uint64_t index;
    uint64_t term;
    Done done;
  };
  Next begin_barrier(uint64_t term, uint64_t end);

  const uint64_t patience_ms_;
  std::vector<Done> new_;
  std::optional<Question> question_;
  uint64_t question_seq_ = 0;
  std::deque<Read> behind_barrier_;
  uint64_t barrier_ = 0;  // index of the one that is not applied yet; 0: none
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_READS_H_
