// What controllers compare to find out whether their states are equal
// (docs/internals/consensus.md). PURE.
#ifndef XCE_COMMON_BASE_STATE_DIGEST_H_
#define XCE_COMMON_BASE_STATE_DIGEST_H_

#include <cstdint>

namespace xce {

struct StateDigest {
  uint64_t index = 0;    // of the log entry after which it was computed
  uint64_t sample = 0;   // of the totals, and of a part of each table
  uint64_t changes = 0;  // of all entries since the previous digest; 0: some were not seen
};

}  // namespace xce

#endif  // XCE_COMMON_BASE_STATE_DIGEST_H_
