// The directory in which a daemon keeps its data: made, and safe from other users of the machine.
// I/O; thread safe.
#ifndef XCE_COMMON_BASE_DATA_DIR_H_
#define XCE_COMMON_BASE_DATA_DIR_H_

#include <sys/types.h>

#include <string>

namespace xce {

// Makes the directory `path`, and those above it, where they are missing. Then makes sure that only
// root and this process's user can change it or put another one in its place: below /tmp somebody
// else may have made it before. `mode`: of a new one; from one that is there it takes what others
// may do beyond that. Returns "" or what is wrong and what to do about it. The advice names
// `option`, with which the user has chosen the directory.
std::string make_data_dir(const std::string& path, mode_t mode,
                          const std::string& option = "--data-dir");

}  // namespace xce

#endif  // XCE_COMMON_BASE_DATA_DIR_H_
