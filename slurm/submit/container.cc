#include "slurm/submit/container.h"

#include "absl/strings/match.h"
#include "libxce/base/status_macros.h"
#include "libxce/container/container_options.h"

namespace xce::slurm {

std::vector<Option> container_options() {
  const auto honoured = [](const char* name, Option::Value value, const char* note) {
    return Option{name, 0, value, Effect::kHonoured, "", note};
  };
  return {
      honoured("container-image", Option::kNeeded,
               "run in this image: a .sif or .sqsh file, or [REGISTRY#]IMAGE[:TAG]"),
      honoured("container-name", Option::kNeeded,
               "keep the container on the host under this name, so that it can be reused"),
      honoured("container-mounts", Option::kNeeded,
               "directories to mount in the container, e.g. /data:/in:ro,/scratch"),
      honoured("container-workdir", Option::kNeeded, "working directory in the container"),
      honoured("container-env", Option::kNeeded,
               "environment variables whose values should come from the job, not from the image"),
      honoured("container-mount-home", Option::kNo, "mount your home directory in the container"),
      honoured("no-container-mount-home", Option::kNo,
               "do not mount your home directory (the default)"),
      honoured("container-readonly", Option::kNo, "make the container's file system read-only"),
      honoured("container-writable", Option::kNo,
               "make the container's file system writable (the default)"),
      honoured("container-remap-root", Option::kNo, "map your user ID to root in the container"),
      honoured("no-container-remap-root", Option::kNo,
               "keep your own user ID in the container (the default)"),
      {"no-container-entrypoint", 0, Option::kNo, Effect::kHarmless, "",
       "XCE never runs the image's entry point"},
      {"container-entrypoint", 0, Option::kNo, Effect::kRefused, "",
       "to run the image's entry point, include it in your command"},
      {"container-entrypoint-log", 0, Option::kNo, Effect::kHarmless, "",
       "XCE never runs the image's entry point"},
      {"container-save", 0, Option::kNeeded, Effect::kRefused, "",
       "use --container-name to keep the container, or 'apptainer build' to save an image"},
  };
}

absl::Status read_container(const Given& given, const std::string& dir, JobOptions* to) {
  JobOptions read;
  for (const auto& [name, text] : given.options())
    if (absl::StrContains(name, "container-"))
      RETURN_IF_ERROR(read_container_option(name, text, &read));
  copy_container(read, dir, to);
  return check_container(*to);
}

}  // namespace xce::slurm
