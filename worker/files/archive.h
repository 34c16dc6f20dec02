// Copies files and directories as a tar archive. I/O; unpack() changes the process's directory.
#ifndef XCE_WORKER_FILES_ARCHIVE_H_
#define XCE_WORKER_FILES_ARCHIVE_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace xce::files {

// The name that `path` has in an archive: its last part, or "." for the content of a directory.
std::string name_in_archive(std::string path);

// About as many bytes as pack() will write.
uint64_t archive_size(const std::vector<std::string>& paths);

// Follows the links among `paths`, and keeps those inside directories. Devices, sockets and FIFOs
// inside directories are left out.
absl::Status pack(const std::vector<std::string>& paths,
                  const std::function<absl::Status(std::string_view)>& write);

// Like cp, unpacks into `target` if that is a directory or ends with a slash, and otherwise under
// that name. Refuses every entry that is not below a name that matches the pattern `name`, or that
// would leave the target. A file appears complete or not at all, and one that replaces another
// gives other users no more rights. `read` returns nothing at the end. is_new: the target did not
// exist before the first try of this copy.
absl::Status unpack(const std::string& target, bool is_new, const std::string& name,
                    const std::function<absl::StatusOr<std::string_view>()>& read);

}  // namespace xce::files

#endif  // XCE_WORKER_FILES_ARCHIVE_H_
