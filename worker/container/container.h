// Runs a job or step in a container, through Apptainer. The runtime is an ordinary part of the job:
// it runs as the job's user and in its cgroup. For a single-threaded process.
//
// An unnamed container uses its image directly, and each task starts its own. A named one is
// unpacked once per host, and steps can join it (container_named.h).
#ifndef XCE_WORKER_CONTAINER_CONTAINER_H_
#define XCE_WORKER_CONTAINER_CONTAINER_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "worker/common/job_files.h"

namespace xce::worker {

// Whether the job's command is to run in a container. An allocation has no command of its own.
bool runs_in_container(const ShepherdSpec& spec);

// Adds the variable with which the enroot command finds the host's containers, if it needs that.
void add_container_dir(const ShepherdSpec& spec, std::vector<std::string>* env);

// Prepares the container, checks that it starts, and changes the words and the environment of the
// job's first process so that its command runs there. The caller must already be the job's user, in
// its working directory. Blocks while an image is fetched or unpacked. Errors are for the user.
absl::Status wrap_in_container(const ShepherdSpec& spec, std::vector<std::string>* words,
                               std::vector<std::string>* env);

}  // namespace xce::worker

#endif  // XCE_WORKER_CONTAINER_CONTAINER_H_
