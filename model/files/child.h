// Starts the programs that file streams need: xce_files and git. I/O; any thread.
#ifndef XCE_MODEL_FILES_CHILD_H_
#define XCE_MODEL_FILES_CHILD_H_

#include <sys/types.h>

#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace xce::files {

// fds[N] becomes the child's descriptor N; -1 leaves it this process's. A name without a slash is
// looked up in PATH. NotFound: there is no such program.
absl::StatusOr<pid_t> start_child(const std::vector<std::string>& args,
                                  const std::vector<int>& fds);

struct ChildEnd {
  int exit_code = 0;  // 128 + N after signal N
  std::string output, errors;
};

// Runs a program to its end. With a `socket`, it gets that as kSocketFd, and shares this process's
// standard error.
absl::StatusOr<ChildEnd> run_child(const std::vector<std::string>& args,
                                   const std::string& input = "", int socket = -1);

// The path of the xce_files that came with this program. NotFound says what to install.
absl::StatusOr<std::string> find_xce_files();

}  // namespace xce::files

#endif  // XCE_MODEL_FILES_CHILD_H_
