#include "submission/slurm/container.h"

#include <initializer_list>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "common/base/status_macros.h"
#include "model/container/container_options.h"

namespace xce::slurm {
namespace {

std::string pyxis_variable(const std::string& option) {
  return "PYXIS_" + absl::AsciiStrToUpper(absl::StrReplaceAll(option, {{"-", "_"}}));
}

std::string pyxis_value(const std::vector<std::string>& environment, const std::string& option) {
  const std::string prefix = pyxis_variable(option) + "=";
  for (const std::string& entry : environment)
    if (absl::StartsWith(entry, prefix)) return entry.substr(prefix.size());
  return "";
}

std::string opposite_flag(const std::string& option) {
  if (option == "container-readonly") return "container-writable";
  return option == "container-writable" ? "container-readonly" : "no-" + option;
}

absl::Status read_pyxis_variable(const Option& option, const std::string& text, JobOptions* to) {
  bool on = true;
  if (option.value == Option::kNo && !absl::SimpleAtob(text, &on))
    return absl::InvalidArgumentError("expected 1 or 0");
  if (on && option.effect == Effect::kRefused)
    return absl::InvalidArgumentError(absl::StrCat("not supported; ", option.note));
  return read_container_option(on ? option.name : opposite_flag(option.name), text, to);
}

// A profile may set defaults for all containers, so they do not affect a command without one.
absl::Status read_pyxis_variables(const Given& given, const std::vector<std::string>& environment,
                                  JobOptions* to) {
  bool contained = false;
  for (const char* name : {"container-image", "container-name"})
    contained = contained || given.has(name) || !pyxis_value(environment, name).empty();
  if (!contained) return absl::OkStatus();
  for (const Option& option : container_options()) {
    const std::string text = pyxis_value(environment, option.name);
    if (text.empty() || given.has(option.name) || given.has(opposite_flag(option.name))) continue;
    if (const absl::Status read = read_pyxis_variable(option, text, to); !read.ok())
      return absl::InvalidArgumentError(
          absl::StrCat(pyxis_variable(option.name), ": ", read.message()));
  }
  return absl::OkStatus();
}

}  // namespace

std::vector<Option> container_options() {
  const auto honoured = [](const char* name, Option::Value value, const char* note) {
    return Option{name, 0, value, Effect::kHonoured, "", note};
  };
  return {
      honoured("container-image", Option::kNeeded,
               "run in this image: a .sif or .sqsh file, or [REGISTRY#]IMAGE[:TAG]"),
      honoured("container-name", Option::kNeeded,
               "keep the container under this name, or join it: NAME[:create|:exec|:no_exec]"),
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
      honoured("container-entrypoint", Option::kNo, "pass the command to the image's entry point"),
      honoured("no-container-entrypoint", Option::kNo,
               "do not run the image's entry point (the default)"),
      {"container-entrypoint-log", 0, Option::kNo, Effect::kHarmless, "",
       "the entry point's output is always part of the job's output"},
      {"container-save", 0, Option::kNeeded, Effect::kRefused, "",
       "use --container-name to keep the container, or 'apptainer build' to save an image"},
  };
}

absl::Status read_container(const Given& given, const std::vector<std::string>& environment,
                            const std::string& dir, JobOptions* to) {
  JobOptions read;
  RETURN_IF_ERROR(read_pyxis_variables(given, environment, &read));
  for (const auto& [name, text] : given.options())
    if (absl::StrContains(name, "container-"))
      RETURN_IF_ERROR(read_container_option(name, text, &read));
  copy_container(read, dir, to);
  return check_container(*to);
}

}  // namespace xce::slurm
