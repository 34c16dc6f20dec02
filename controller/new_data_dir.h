// Prepares the data directory for --restore and --prepare-join. I/O, blocking; call it before the
// process starts any thread.
#ifndef XCE_CONTROLLER_NEW_DATA_DIR_H_
#define XCE_CONTROLLER_NEW_DATA_DIR_H_

#include <string>

#include "absl/status/statusor.h"
#include "common/base/data_dir.h"

namespace xce {

inline constexpr char kPackagedDataDir[] = "/var/lib/xce/controller";

// For make_data_dir(). A controller creates the lock before anything else.
DataDirKind controller_data_dir();

// Creates the directory if it is missing. If this process runs as root, it first becomes the
// controller's user for good. That user is the directory's owner, or xce-controller for an unused
// kPackagedDataDir.
absl::Status enter_data_dir(const std::string& path);

// The same, and fails unless the directory is empty.
//
// With `replace`, a controller's data in the directory is moved into a new subdirectory. The result
// is then a line that reports this to the user, and otherwise "".
absl::StatusOr<std::string> make_empty_data_dir(const std::string& path, bool replace);

}  // namespace xce

#endif  // XCE_CONTROLLER_NEW_DATA_DIR_H_
