// Log entries that the service has proposed and that are not applied yet, each with the callback
// that gets its result. PURE.
#ifndef XCE_CONTROLLER_CONSENSUS_PROPOSALS_H_
#define XCE_CONTROLLER_CONSENSUS_PROPOSALS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "controller/consensus/log/memory_log.h"
#include "controller/consensus/replica.h"

namespace xce::consensus {

class Proposals {
 public:
  using Done = std::function<void(const ProposalResult&)>;

  // A new one, to be submitted with all others of this turn.
  void add(std::string entry, Done done) { new_.push_back({std::move(entry), std::move(done)}); }
  bool has_new() const { return !new_.empty(); }
  // The new ones as entries of the log from `index` on. Those of more than max_entry bytes stay.
  std::vector<LogEntry> take_new(uint64_t term, uint64_t index, size_t max_entry);
  // Answers the new ones: they were not proposed.
  void refuse_new();

  // The entry of that term at `index` is applied: answers its proposer. A proposal whose
  // index another term's entry has got is lost for good.
  void on_applied(uint64_t index, uint64_t term);
  // Answers those that are in the log: their outcome is not known.
  void give_up();

 private:
  struct Proposal {
    std::string entry;
    Done done;
  };
  struct Waiter {
    uint64_t term;
    Done done;
  };
  std::vector<Proposal> new_;
  std::multimap<uint64_t, Waiter> waiters_;  // by index
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_PROPOSALS_H_
