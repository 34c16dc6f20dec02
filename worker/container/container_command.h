// The Apptainer command line and environment that run a job's command in its container. PURE.
#ifndef XCE_WORKER_CONTAINER_CONTAINER_COMMAND_H_
#define XCE_WORKER_CONTAINER_CONTAINER_COMMAND_H_

#include <string>
#include <vector>

#include "model/container/container_options.h"

namespace xce::worker {

// A container whose paths have been resolved on this host.
struct Container {
  std::string runtime;  // path of apptainer
  std::string root;     // image, or the directory of a named container
  bool named = false, readonly = false;
  enum class Gpus { kNone, kNvidia, kAmd } gpus = Gpus::kNone;
  std::string imex_device;  // "": none
  bool remap_root = false;
  bool user_is_root = false;                    // on the host
  bool own_tmp = false;                         // /tmp and /var/tmp are the image's, not the host's
  bool root_home = false;                       // HOME is /root
  std::vector<ContainerMount> mounts;           // that the user asked for
  std::string tmp_dir;                          // the job's TMPDIR, if it must be mounted
  std::vector<ContainerMount> internal_mounts;  // that a joining step does not need
  std::string workdir;                 // "": the image's, else job_dir if it is visible, else /
  std::string job_dir, home;           // the job's working directory and HOME
  std::vector<std::string> own_names;  // variables whose value in the image is overridden
};

std::vector<ContainerMount> all_mounts(const Container& container);

// The following three results are put in front of a command, in this order.

// Starts the container. A named one is left writable; see enter_container().
std::vector<std::string> runtime_prefix(const Container& container);
// In the container, sets the working directory and the variables that the runtime does not set.
std::vector<std::string> setup_prefix(const Container& container);
// Passes the command to the image's entry point, if it has one.
std::vector<std::string> entrypoint_prefix();

// What the mark of a running container says about it (model/container/running_container.h).
std::vector<std::string> properties_of(const Container& container);
// Something that `wanted` asks for and that a running container lacks, or "". With `options_only`,
// only what the user specified counts, and not defaults such as the GPU driver.
std::string missing_property(const Container& wanted, const std::vector<std::string>& properties,
                             bool options_only);
// Gives a step's container the user and directories of the running one that it joins.
void adopt_properties(const std::vector<std::string>& properties, Container* container);

// How `before` becomes `after`: KEY=VALUE to set a variable, and KEY to remove one.
std::vector<std::string> environment_changes(const std::vector<std::string>& before,
                                             const std::vector<std::string>& after);

// Adds the variables that make the job's values of `own_names` override the image's.
void add_container_overrides(const Container& container, std::vector<std::string>* env);

// The line of a failed runtime's output to show to the user: its last error, or else its last line.
std::string failure_reason(const std::string& output);

// The value of a variable in a list of KEY=VALUE entries, or null.
const char* find_variable(const std::vector<std::string>& env, const std::string& name);

}  // namespace xce::worker

#endif  // XCE_WORKER_CONTAINER_CONTAINER_COMMAND_H_
