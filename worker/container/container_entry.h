// How each task gets into a named container: its command line begins with `xce_shepherd
// enter-container`, which enters through inherited descriptors. For a single-threaded process.
#ifndef XCE_WORKER_CONTAINER_CONTAINER_ENTRY_H_
#define XCE_WORKER_CONTAINER_CONTAINER_ENTRY_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "model/container/running_container.h"

namespace xce::worker {

inline constexpr char kEnterContainerCommand[] = "enter-container";

// The words to put in front of a command so that it runs in the container, with these results of
// environment_changes(). Leaves descriptors open, which the command must inherit.
absl::StatusOr<std::vector<std::string>> entry_prefix(const RunningContainer& container,
                                                      const std::vector<std::string>& changes);

// Takes the words after kEnterContainerCommand. Returns an exit status if it cannot run the command.
int enter_container_main(std::vector<std::string> words);

}  // namespace xce::worker

#endif  // XCE_WORKER_CONTAINER_CONTAINER_ENTRY_H_
