// Keeps a primary from counting acknowledgements that answer its requests of an earlier term.
//
// Up to release 0.3, a standby answers some requests of an old term with its own term, "success"
// and an uninitialised index. If the sender has been elected again meanwhile, that looks like any
// other acknowledgement. Such answers can only precede the standby's first AppendEntries of the new
// term, and messages between two nodes keep their order.
//
// So the primary opens each term with a probe: an empty AppendEntries at an index that no log
// reaches and that is derived from the term. Every release rejects it and echoes the index. Results
// that arrive before the echo are dropped. The probe travels directly ahead of the first real
// message, so it adds no round trip.
#ifndef XCE_CONTROLLER_CONSENSUS_CORE_TERM_FENCE_H_
#define XCE_CONTROLLER_CONSENSUS_CORE_TERM_FENCE_H_

#include <cstdint>
#include <map>
#include <optional>

#include "controller/consensus/core/core.h"

namespace xce::consensus {

// No I/O. Not thread-safe.
class TermFence {
 public:
  // Returns the probe to send ahead of this AppendEntries, until its receiver has answered one.
  std::optional<xce_core_message> probe_before(const xce_core_message& append) const {
    if (has_answered(append.peer, append.term)) return std::nullopt;
    xce_core_message probe = append;
    probe.prev_log_index = probe_index(append.term);
    probe.prev_log_term = append.term;
    probe.n_entries = 0;
    probe.entries = nullptr;
    return probe;
  }

  // Returns whether the core of a node in `current_term` may see this received message.
  bool admits(const xce_core_message& message, uint64_t current_term) {
    if (message.type != XCE_MSG_APPEND_ENTRIES_RESULT || message.term != current_term) return true;
    if (message.rejected != probe_index(current_term))
      return has_answered(message.peer, current_term);
    answered_term_[message.peer] = current_term;
    return false;
  }

 private:
  // Above XCE_REJECTED_OLD_TERM, and within the range that xce_core_receive() accepts.
  static constexpr uint64_t kFirstProbeIndex = uint64_t{1} << 61;

  static uint64_t probe_index(uint64_t term) { return kFirstProbeIndex + term % kFirstProbeIndex; }

  bool has_answered(uint64_t peer, uint64_t term) const {
    const auto found = answered_term_.find(peer);
    return found != answered_term_.end() && found->second == term;
  }

  std::map<uint64_t, uint64_t> answered_term_;  // by peer
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_CORE_TERM_FENCE_H_
