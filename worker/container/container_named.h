// Creates, starts and joins named containers. For a single-threaded process.
//
// Apptainer only sets a named container up, and exits. All tasks then enter it in the same way,
// whether their step started it or joins it (model/container/running_container.h). Apptainer's own
// instances are not used, because they belong to a user and not to a job, and end with the step
// that started them.
#ifndef XCE_WORKER_CONTAINER_CONTAINER_NAMED_H_
#define XCE_WORKER_CONTAINER_CONTAINER_NAMED_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "model/container/running_container.h"
#include "model/types/job.h"
#include "worker/container/container_command.h"

namespace xce::worker {

struct NamedRequest {
  std::string store;    // see model/container/container_store.h
  JobOptions options;   // with absolute paths
  JobId step = 0;       // the same on all of a step's hosts; 0: the job itself asks
  Container container;  // without its root
  std::vector<std::string> env;
};

struct NamedContainer {
  RunningContainer running;
  bool joined = false;           // it was running already
  std::vector<std::string> env;  // the request's, as the runtime and the image change it
  // If this is not empty, nothing is running, and each task starts its own with these words.
  std::vector<std::string> own_prefix;
};

// Blocks while an image is unpacked, also by another job. Errors are for the user.
absl::StatusOr<NamedContainer> open_named_container(NamedRequest request);

}  // namespace xce::worker

#endif  // XCE_WORKER_CONTAINER_CONTAINER_NAMED_H_
