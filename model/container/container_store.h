// Where a host keeps a user's containers. Blocking and thread-safe. Errors are for the user.
//
//   CONTAINER_DIR/xce-containers-UID/NAME/rootfs    the files of a named container
//                                        /image     the image that they came from
//                                        /runtime   the path of the Apptainer that unpacked them
//                                        /creator   the job and step that asked for them
//                                        /lock
//   CONTAINER_DIR/xce-containers-UID/.images        images from registries
#ifndef XCE_MODEL_CONTAINER_CONTAINER_STORE_H_
#define XCE_MODEL_CONTAINER_CONTAINER_STORE_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/base/unique_fd.h"

namespace xce {

inline constexpr char kDefaultContainerDir[] = "/var/tmp";
// Jobs have this variable on hosts with another directory.
inline constexpr char kContainerDirVariable[] = "XCE_CONTAINER_DIR";

// FailedPrecondition: `what`, and the text for the errno value `error`.
absl::Status container_error(const std::string& what, int error);

// The directory with the containers of this process's user.
std::string container_store(const std::string& container_dir);

// Creates the directory unless it exists. Fails if it belongs to another user.
absl::Status make_own_directory(const std::string& dir);

// The sorted names of the complete containers in a store.
std::vector<std::string> container_names(const std::string& store);

// Waits for the lock on a container's directory. NotFound if that does not exist, unless `create`.
absl::StatusOr<UniqueFd> lock_container(const std::string& store, const std::string& name,
                                        bool create);

// Deletes a container, whose lock the caller holds. Its name is free before the files are gone.
absl::Status remove_container(const std::string& store, const std::string& name);

// The executable files with this name in `dirs`, which has the form of PATH.
std::vector<std::string> find_programs(const std::string& name, const std::string& dirs);

// Resolves the worker's container_runtime setting with `path` as PATH. NotFound on failure.
absl::StatusOr<std::string> find_container_runtime(const std::string& runtime,
                                                   const std::string& path);

}  // namespace xce

#endif  // XCE_MODEL_CONTAINER_CONTAINER_STORE_H_
