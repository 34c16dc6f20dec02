// Runs the container runtime while a job is being prepared. For a single-threaded process. If the
// runtime fails, its output goes to standard error, and the error is taken from that output.
#ifndef XCE_WORKER_CONTAINER_CONTAINER_RUNTIME_H_
#define XCE_WORKER_CONTAINER_CONTAINER_RUNTIME_H_

#include <sys/types.h>

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace xce::worker {

// Runs a program to its end.
absl::Status run_to_end(std::vector<std::string> words, std::vector<std::string> env);
// The same, but returns the last 4 KiB of its output.
absl::StatusOr<std::string> output_of(std::vector<std::string> words, std::vector<std::string> env);

// Starts a container with the words of runtime_prefix(), and calls `visit` with a process that
// waits in it. That process and the runtime have ended when this returns. Unimplemented if
// the container has its own PID namespace.
absl::Status visit_container(std::vector<std::string> words, std::vector<std::string> env,
                             const std::function<absl::Status(pid_t)>& visit);

// Fails if `image` is a path that cannot be read.
absl::Status check_image_file(const std::string& image);

}  // namespace xce::worker

#endif  // XCE_WORKER_CONTAINER_CONTAINER_RUNTIME_H_
