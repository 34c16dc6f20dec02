// The port of `xce run --port` on the user's machine. I/O; main thread.
#ifndef XCE_CLI_COMMANDS_OUTSIDE_LOCAL_PORT_H_
#define XCE_CLI_COMMANDS_OUTSIDE_LOCAL_PORT_H_

#include <cstdint>
#include <utility>

#include "absl/status/statusor.h"
#include "common/base/unique_fd.h"
#include "frontend/launch/tasks.h"

namespace xce::cli {

class LocalPort {
 public:
  // Listens on 127.0.0.1. 0: on any free port.
  static absl::StatusOr<LocalPort> open(uint16_t port);

  // Has the tasks' link carry its connections to the job's port, gives the tasks that as $PORT, and
  // prints the address. This object must outlive the run.
  absl::Status forward_to(const Job& job, bool quiet, TaskRun* run) const;

 private:
  LocalPort(UniqueFd listener, uint16_t port) : listener_(std::move(listener)), port_(port) {}

  UniqueFd listener_;
  uint16_t port_;
};

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_OUTSIDE_LOCAL_PORT_H_
