// Writes on their way: they wait for their turn, are packed into entries that are short to apply,
// proposed, and matched with their results. Thread: the consensus thread. No I/O of its own.
//
// What is under way is bounded by the time that applying it takes, so that a newcomer's write is
// soon applied, however many others send; the rest waits, each sender's behind its own.
#ifndef XCE_CONTROLLER_SERVICE_WRITES_WRITES_H_
#define XCE_CONTROLLER_SERVICE_WRITES_WRITES_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "controller/consensus/replica.h"
#include "controller/service/request.h"
#include "controller/service/writes/fair_queue.h"
#include "common/base/histogram.h"
#include "common/base/version.h"
#include "model/types/command.h"

namespace xce::service {

struct Waiter {     // who waits for a write
  ConnId conn = 0;  // 0: nobody (the primary's own)
  uint64_t seq = 0;
  OpCode ask = OpCode::kNop;
  uint64_t deadline_ms = 0;
};

// What became of the entry that was applied last.
struct AppliedEntry {
  Index index = 0;
  std::shared_ptr<const std::vector<Result>> results;
  uint64_t took_us = 0;
};

class Writes {
 public:
  struct Fate {  // exactly one of: a result; refused before proposing; lost with its entry
    enum Kind : uint8_t { kResult, kTooLate, kBusy, kNotApplied, kUnknown } kind = kUnknown;
    const Result* result = nullptr;
    Index index = 0;
  };
  using Done = std::function<void(const Waiter&, const Fate&)>;

  // applied: is up to date whenever the replica says that an entry is applied.
  Writes(consensus::Replica* replica, Done done, const AppliedEntry* applied);

  // work_us: about how long applying it takes.
  void add(Command command, Waiter waiter, uint64_t work_us);
  // Proposes what was added, as far as it may be under way. wall_ms, version: the
  // entries'.
  void propose(uint64_t now_ms, int64_t wall_ms, ClusterVersion version = 0);
  // Sets these fields of the entries that are proposed from now on.
  void set_clock(int64_t clock_offset_ms, int64_t serving_since_ms) {
    clock_offset_ms_ = clock_offset_ms;
    serving_since_ms_ = serving_since_ms;
  }
  // The Entry::cluster_id of the following proposals.
  void set_cluster_id(uint64_t id) { cluster_id_ = id; }
  // Sets Entry::backup_taken in the next proposal.
  void note_backup() { backup_taken_ = true; }
  // Takes back what was added and not proposed: each waiter gets kNotApplied.
  void refuse_added();
  // Nothing is added or under way.
  bool idle() const { return added_.empty() && under_way_ == 0; }
  size_t under_way() const { return under_way_; }  // entries proposed and undecided
  // How long entries have been under way without a decision on any, as of the last propose().
  uint64_t stalled_ms() const { return under_way_ == 0 || has_decided_ ? 0 : now_ms_ - moved_ms_; }
  size_t under_way_bytes() const { return under_way_bytes_; }
  const Histogram& commands_an_entry() const { return commands_; }

 private:
  struct Added {
    Command command;
    Waiter waiter;
    size_t bytes;
    uint64_t work_us;
  };
  struct Proposal {
    std::vector<Waiter> waiters;
    std::vector<std::pair<Sender, uint64_t>> charged;  // microseconds
    uint64_t work_us = 0;
    size_t bytes = 0;
  };
  void propose_more();
  void propose_entry();
  void done(const Proposal& proposal, const consensus::ProposalResult& result);

  consensus::Replica* const replica_;
  const Done done_;
  const AppliedEntry* const applied_;
  FairQueue<Added> added_;
  size_t under_way_ = 0;  // entries proposed and undecided
  size_t under_way_bytes_ = 0;
  uint64_t under_way_us_ = 0;
  uint64_t now_ms_ = 0;       // of the last propose()
  uint64_t moved_ms_ = 0;     // of the last one that found no entry waiting, or one decided
  bool has_decided_ = false;  // since the last propose()
  int64_t wall_ms_ = 0, clock_offset_ms_ = 0, serving_since_ms_ = 0;
  ClusterVersion version_ = 0;
  uint64_t cluster_id_ = 0;
  bool backup_taken_ = false;
  Histogram commands_{{1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 2000, 4096}};
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_WRITES_WRITES_H_
