// Processes that have outlived their job because SIGKILL does not end them, as with a hung driver
// or file server. They still hold memory and GPUs. Each such attempt has a file in DATA/survivors,
// which outlasts its job directory and the worker process.
#ifndef XCE_WORKER_SHEPHERD_SURVIVORS_H_
#define XCE_WORKER_SHEPHERD_SURVIVORS_H_

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace xce::worker {

struct Survivors {
  uint64_t job = 0;  // for a step, its job
  std::vector<pid_t> pids;
  std::vector<std::string> cgroup_parents;
  std::string job_cgroup, step_cgroup;  // names; the second is "" for a job
};
// Records these processes and the members of the cgroups, for the attempt `dir_name` ("17.2").
// Nothing is recorded if the data directory cannot be written.
void record_survivors(const std::string& data_dir, const std::string& dir_name,
                      Survivors survivors);

struct Survivor {
  uint64_t job = 0;
  pid_t pid = 0;
};
// Returns a recorded process that still exists. Removes the file and the cgroups of each attempt
// that has none left.
std::optional<Survivor> find_survivor(const std::string& data_dir);

}  // namespace xce::worker

#endif  // XCE_WORKER_SHEPHERD_SURVIVORS_H_
