// The container options of a job (JobOptions::container_*), whose syntax is that of pyxis. The
// commands parse them, the controllers validate them and the workers apply them. PURE.
#ifndef XCE_MODEL_CONTAINER_CONTAINER_OPTIONS_H_
#define XCE_MODEL_CONTAINER_CONTAINER_OPTIONS_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "model/types/job.h"

namespace xce {

// Whether the job or step names an image or a container.
inline bool has_container(const JobOptions& options) {
  return !options.container_image.empty() || !options.container_name.empty();
}

struct ContainerMount {
  std::string source, target;
  bool readonly = false;
};
// Parses SOURCE[:TARGET[:FLAGS]]. A relative source needs a target. InvalidArgument on error.
absl::StatusOr<ContainerMount> parse_container_mount(const std::string& text);

// Whether `image` is a file or directory rather than the name of an image in a registry.
bool is_image_path(const std::string& image);

// Converts "nvcr.io#nvidia/pytorch:24.01" to "docker://nvcr.io/nvidia/pytorch:24.01". Paths and
// URIs of other kinds are returned unchanged.
std::string image_source(const std::string& image);

// Applies one command-line option, named without its dashes. `text` is ignored for flags. Mounts
// and variables add up. A name may end with :auto, :create, :exec or :no_exec. InvalidArgument says
// what is wrong with the value.
absl::Status read_container_option(const std::string& name, const std::string& text,
                                   JobOptions* to);

// InvalidArgument if a value is malformed or too large, or if there is no image or name for the
// other options to apply to.
absl::Status check_container(const JobOptions& options);

// Copies the container options. Relative host paths are resolved against `dir`, unless it is "".
void copy_container(const JobOptions& from, const std::string& dir, JobOptions* to);

// Gives a step that names no container the options of its job. A job that runs a command has
// created the container itself, so the step does not inherit :create from it.
void inherit_container(const JobSpec& job, JobOptions* step);

}  // namespace xce

#endif  // XCE_MODEL_CONTAINER_CONTAINER_OPTIONS_H_
