// Finds the files of a directory that belong in its snapshot. I/O; any thread.
#ifndef XCE_LIBXCE_FILES_LOCAL_FILES_H_
#define XCE_LIBXCE_FILES_LOCAL_FILES_H_

#include <string>

#include "absl/status/statusor.h"
#include "model/files/manifest.h"

namespace xce::files {

// The files and links that Git does not ignore, also in submodules and outside any repository. Only
// links have their `content` yet. Git is needed only if there is a .git or a .gitignore.
absl::StatusOr<Manifest> list_local_files(const std::string& directory);

// Fills in the other entries' `content`.
absl::Status hash_local_files(const std::string& directory, Manifest* manifest);

}  // namespace xce::files

#endif  // XCE_LIBXCE_FILES_LOCAL_FILES_H_
