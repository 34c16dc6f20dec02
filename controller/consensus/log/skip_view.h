// Entries of the log that an operator has skipped because no controller could apply them, as
// controllers tell one another: all must skip the same ones. PURE. See
// docs/internals/consensus.md.
#ifndef XCE_CONTROLLER_CONSENSUS_LOG_SKIP_VIEW_H_
#define XCE_CONTROLLER_CONSENSUS_LOG_SKIP_VIEW_H_

#include <cstddef>
#include <cstdint>
#include <set>

namespace xce::consensus {

using SkippedEntries = std::set<uint64_t>;  // by index
inline constexpr size_t kMaxSkippedEntries = 1000;

// One controller's history, as far as others may differ from it.
struct SkipView {
  SkippedEntries skipped;
  uint64_t applied = 0;  // every entry up to here was applied or skipped
};

struct SkipComparison {
  SkippedEntries take_over;    // the other one skips them, and this one has not come so far yet
  uint64_t applied_here = 0;   // this one applied an entry that the other one skips; 0: none
  uint64_t applied_there = 0;  // the other way round
};
SkipComparison compare_skipped(const SkipView& own, const SkipView& other);

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_LOG_SKIP_VIEW_H_
