// What this node last heard from each peer: when, the peer's clock, how far it had applied the log,
// and how many hosts reach it but not the primary. Times are milliseconds of this node's clock.
#ifndef XCE_CONTROLLER_CONSENSUS_PEERS_PEER_REPORT_H_
#define XCE_CONTROLLER_CONSENSUS_PEERS_PEER_REPORT_H_

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "model/types/reply.h"

namespace xce::consensus {

struct PeerReport {
  uint64_t heard_ms = 0;                // when its newest message came
  std::optional<int64_t> clock_offset;  // its wall clock, less our clock, in ms
  uint32_t cut_off_hosts = 0;           // hosts that reach it and not the primary
  uint64_t cut_off_ms = 0;              // when it said so
  uint64_t applied = 0;                 // the newest entry that it had applied...
  uint64_t applied_ms = 0;              // ...when it said that it suspects the primary
  std::vector<Alarm> alarms;            // that it had raised...
  uint64_t alarms_ms = 0;               // ...at this time
};
using PeerReports = std::map<uint64_t, PeerReport>;  // of those that were ever heard

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_PEERS_PEER_REPORT_H_
