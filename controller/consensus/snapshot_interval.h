// How much log a controller applies between two snapshots. PURE.
//
// A restarted controller cannot serve until it has replayed that log, which takes almost three times
// as long as loading the same jobs from a snapshot. A small state is cheap to save, so it is saved
// more often.
#ifndef XCE_CONTROLLER_CONSENSUS_SNAPSHOT_INTERVAL_H_
#define XCE_CONTROLLER_CONSENSUS_SNAPSHOT_INTERVAL_H_

#include <algorithm>
#include <cstdint>

#include "controller/consensus/options.h"

namespace xce::consensus {

// `snapshot_bytes` is the size of the last snapshot, or 0. The result is never above
// Options::snapshot_log_bytes. An early snapshot follows at least an eighth of both sizes, which
// bounds its cost per entry.
inline uint64_t snapshot_interval_bytes(const Options& options, uint64_t snapshot_bytes) {
  const uint64_t most_bytes = options.snapshot_log_bytes;
  const uint64_t early_bytes = std::max(most_bytes, snapshot_bytes) / 8;
  return std::min(most_bytes, std::max<uint64_t>(early_bytes, options.min_early_snapshot_bytes));
}

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_SNAPSHOT_INTERVAL_H_
