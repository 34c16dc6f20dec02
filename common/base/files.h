// Reads whole files. Blocking and thread-safe. To replace a file atomically, see new_file.h.
#ifndef XCE_COMMON_BASE_FILES_H_
#define XCE_COMMON_BASE_FILES_H_

#include <cstddef>
#include <string>

#include "absl/status/statusor.h"

namespace xce {

// Returns the contents of `path`, which may also be a pipe or a file under /proc. Errors name the
// path and the cause: NotFound, PermissionDenied, OutOfRange for more than `max_bytes`, and
// FailedPrecondition for everything else.
absl::StatusOr<std::string> read_whole_file(const std::string& path, size_t max_bytes);

}  // namespace xce

#endif  // XCE_COMMON_BASE_FILES_H_
