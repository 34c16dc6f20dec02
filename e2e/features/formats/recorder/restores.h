// A restore in the middle of a captured log.
#ifndef XCE_E2E_FEATURES_FORMATS_RECORDER_RESTORES_H_
#define XCE_E2E_FEATURES_FORMATS_RECORDER_RESTORES_H_

#include <cstdint>

#include "controller/state/restore.h"

namespace xce::formats {

// The Entry::cluster_id of an entry that stands for a restore.
inline constexpr uint64_t kRestoreMark = 0x7e5707e;

// Unlike a real restore, this skips no indexes.
inline void restore_in_place(state::State* state, Index index) {
  state->swap(*state::restore(*state, {index, true, "yesterday"}).value());
}

}  // namespace xce::formats

#endif  // XCE_E2E_FEATURES_FORMATS_RECORDER_RESTORES_H_
