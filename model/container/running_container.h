// Finds and enters the named containers that are running on this host.
//
// A running container is a mount namespace. It has no process of its own, and ends with the last
// process that is in it. A file that is mounted in it, the mark, names its job. Nothing else is
// recorded, so nothing is left behind when a job is killed.
//
// Entering changes only a process's user namespace and its view of the files. Its cgroup, its
// parent and its limits remain those of its own step. Blocking.
#ifndef XCE_MODEL_CONTAINER_RUNNING_CONTAINER_H_
#define XCE_MODEL_CONTAINER_RUNNING_CONTAINER_H_

#include <sys/types.h>

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "common/base/unique_fd.h"

namespace xce {

inline constexpr char kContainerMark[] = "/.xce-container";  // in the container
inline constexpr char kReadonlyProperty[] = "--container-readonly";

// Set only in a restored cluster: the XCE_CLUSTER_ID that it had before any restore.
inline constexpr char kFounderVariable[] = "XCE_FOUNDER_ID";

// Compares two values of ContainerOwner::job.
bool is_same_job(std::string_view a, std::string_view b);

// A container can be joined only by steps of the same attempt of its job.
struct ContainerOwner {
  std::string job;  // CLUSTER.JOB or CLUSTER.FOUNDER.JOB
  std::string attempt;
  std::string host;  // several workers may share a machine

  bool operator==(const ContainerOwner& other) const {
    return is_same_job(job, other.job) && attempt == other.attempt && host == other.host;
  }
};
// The owner that a job's variables describe. `variable` works like getenv().
ContainerOwner container_owner(const std::function<const char*(const char*)>& variable);

struct RunningContainer {
  pid_t pid = 0;  // of a process in it
  ContainerOwner owner;
  std::vector<std::string> properties;  // how it was started; see container_command.h of the worker
  UniqueFd mounts, root;                // its namespace and its root directory, which keep it alive

  bool has(const std::string& property) const;
  bool has_root(const std::string& rootfs) const;
};

// The contents of the mark for the container that the process `pid` is in.
std::string container_mark(pid_t pid, const ContainerOwner& owner,
                           const std::vector<std::string>& properties);

// The container that a process is in, if that process belongs to the caller's user.
std::optional<RunningContainer> container_of(pid_t pid);

// All containers of the caller's user, each with its oldest process. The oldest comes first.
std::vector<RunningContainer> running_containers();

// The variables with which a process was started, or none if they cannot be read.
std::vector<std::string> initial_environment(pid_t pid);

// Moves the caller, which must be single-threaded, to the root directory of a container. The
// arguments are RunningContainer's descriptors. If the user is mapped to root there, requests to
// change user IDs and the owners of files succeed without effect, as package managers need.
absl::Status enter_container(int mounts, int root);

}  // namespace xce

#endif  // XCE_MODEL_CONTAINER_RUNNING_CONTAINER_H_
