// Sees every message that a controller receives from a peer, and checks the acknowledgements:
//
// - A node acknowledges entries in a term only after it has received a request of that term.
// - A primary never counts the answer to a request of an earlier term.
#ifndef XCE_E2E_SIM_FAULT_SIM_ACK_CHECKER_H_
#define XCE_E2E_SIM_FAULT_SIM_ACK_CHECKER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "controller/consensus/peers/peer_codec.h"
#include "controller/consensus/replica.h"
#include "e2e/sim/fault_sim/world.h"

namespace xce::sim {

class AckChecker {
 public:
  explicit AckChecker(World* world) : world_(world) {}

  // Checks a message for node `to`, which is `receiver`, and calls `deliver` to hand it over.
  void pass(uint64_t from, uint64_t to, const consensus::Replica& receiver,
            consensus::PeerMessage* message, const std::function<void()>& deliver);

  // How many snapshots this node has received up to their last byte.
  uint64_t snapshots_received(uint64_t node) const;
  // How often a primary received, in its own term, the answer to a snapshot of an earlier one.
  uint64_t stale_snapshot_answers() const { return stale_snapshot_answers_; }

 private:
  void note_request(uint64_t to, const consensus::PeerMessage& message);

  World* const world_;
  std::set<std::pair<uint64_t, uint64_t>> requested_;  // the receiver and the term of each request
  std::map<uint64_t, uint64_t> snapshots_received_;    // by node
  uint64_t stale_snapshot_answers_ = 0;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_ACK_CHECKER_H_
