// The bounds on the work that a list of hosts from a user may cause. PURE.
#ifndef XCE_MODEL_TYPES_HOST_LIST_BOUNDS_H_
#define XCE_MODEL_TYPES_HOST_LIST_BOUNDS_H_

#include <cstddef>
#include <cstdint>

#include "model/types/host_names.h"

namespace xce {

inline constexpr size_t kMaxHostSearchWork = 128;
inline constexpr uint64_t kMaxVisitsPerName = 3;  // of the names that a list may have

// For a list that is compared with every host.
inline bool is_cheap_to_search(const HostNames& names) {
  return names.search_work() <= 1 + kMaxHostSearchWork;  // 1 for the plain names
}

}  // namespace xce

#endif  // XCE_MODEL_TYPES_HOST_LIST_BOUNDS_H_
