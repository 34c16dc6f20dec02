#include "model/container/container_options.h"

#include <algorithm>
#include <initializer_list>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/base/status_macros.h"

namespace xce {
namespace {

constexpr size_t kMaxListItems = 256;
constexpr size_t kMaxPathBytes = 4095;
constexpr size_t kMaxWordBytes = 128;

absl::Status invalid(const char* what, const std::string& text, const std::string& why) {
  return absl::InvalidArgumentError(
      absl::StrCat("invalid container ", what, " '", text.substr(0, 200), "': ", why));
}

bool is_word(const std::string& text, const std::string& punctuation) {
  return !text.empty() && text.size() <= kMaxWordBytes &&
         std::all_of(text.begin(), text.end(), [&](unsigned char c) {
           return absl::ascii_isalnum(c) || absl::StrContains(punctuation, static_cast<char>(c));
         });
}

bool is_path_text(const std::string& text) {
  return !text.empty() && text.size() <= kMaxPathBytes &&
         std::none_of(text.begin(), text.end(), absl::ascii_iscntrl);
}

absl::Status check_image(const std::string& text) {
  if (is_path_text(text) && text.front() != '-') return absl::OkStatus();
  return invalid("image", text, "expected a path or [REGISTRY#]IMAGE[:TAG]");
}

absl::Status check_name(const std::string& text) {
  if (is_word(text, "_.-") && text.front() != '.') return absl::OkStatus();
  return invalid(
      "name", text,
      "use at most 128 letters, digits, '_', '.' or '-'; the first character cannot be '.'");
}

int count_name_flags(const JobOptions& options) {
  const auto flags = {options.container_create, options.container_exec, options.container_no_exec};
  return static_cast<int>(std::count(flags.begin(), flags.end(), true));
}

absl::Status read_name(const std::string& text, JobOptions* to) {
  const size_t colon = text.find(':');
  const std::string flag = colon == std::string::npos ? "auto" : text.substr(colon + 1);
  to->container_create = flag == "create";
  to->container_exec = flag == "exec";
  to->container_no_exec = flag == "no_exec";
  if (flag != "auto" && count_name_flags(*to) == 0)
    return invalid("name", text, "the flag after ':' must be auto, create, exec or no_exec");
  return check_name(to->container_name = text.substr(0, colon));
}

absl::Status check_name_flags(const JobOptions& options) {
  if (count_name_flags(options) > (options.container_name.empty() ? 0 : 1))
    return absl::InvalidArgumentError(
        "container_create, container_exec and container_no_exec require a container name, and "
        "exclude each other");
  if (options.container_create && options.container_image.empty())
    return absl::InvalidArgumentError("creating a container requires a container image");
  return absl::OkStatus();
}

absl::Status check_workdir(const std::string& text) {
  if (is_path_text(text) && text.front() == '/') return absl::OkStatus();
  return invalid("working directory", text, "the path must be absolute");
}

absl::Status check_variable(const std::string& text) {
  if (is_word(text, "_") && !absl::ascii_isdigit(text.front())) return absl::OkStatus();
  return invalid(
      "variable", text,
      "expected a variable name without a value; the value is taken from the job's environment");
}

absl::Status check_mount(const std::string& text) { return parse_container_mount(text).status(); }

absl::Status check_item_count(size_t count) {
  if (count <= kMaxListItems) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "too many container mounts or variables: the limit is ", kMaxListItems, " of each"));
}

absl::Status add_items(const std::string& text, absl::Status (*check)(const std::string&),
                       std::vector<std::string>* to) {
  RETURN_IF_ERROR(check_item_count(to->size() + 1 + std::count(text.begin(), text.end(), ',')));
  for (const std::string& item : std::vector<std::string>(absl::StrSplit(text, ','))) {
    RETURN_IF_ERROR(check(item));
    to->push_back(item);
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<ContainerMount> parse_container_mount(const std::string& text) {
  const std::vector<std::string> parts = absl::StrSplit(text, absl::MaxSplits(':', 2));
  ContainerMount mount{parts[0], parts[parts.size() > 1 ? 1 : 0]};
  if (!is_path_text(mount.source) || (mount.source.front() != '/' && mount.source.front() != '.'))
    return invalid("mount", text, "the source must be a path that starts with / or .");
  if (!is_path_text(mount.target) || mount.target.front() != '/')
    return invalid("mount", text, "the target must be an absolute path");
  if (parts.size() < 3) return mount;
  for (const std::string& flag :
       std::vector<std::string>(absl::StrSplit(parts[2], '+', absl::SkipEmpty()))) {
    if (flag == "ro" || flag == "rw") {
      mount.readonly = flag == "ro";
    } else if (flag != "rbind" && flag != "rprivate") {
      return invalid("mount", text, "the supported flags are ro, rw, rbind and rprivate");
    }
  }
  return mount;
}

bool is_image_path(const std::string& image) {
  if (absl::StartsWith(image, "/") || absl::StartsWith(image, ".")) return true;
  const auto suffixes = {".sif", ".sqsh", ".squashfs"};
  return !absl::StrContains(image, "://") &&
         std::any_of(suffixes.begin(), suffixes.end(),
                     [&](const char* suffix) { return absl::EndsWith(image, suffix); });
}

std::string image_source(const std::string& image) {
  if (is_image_path(image)) return image;
  std::string uri = absl::StrContains(image, "://") ? image : "docker://" + image;
  const size_t hash = uri.find('#');
  if (!absl::StartsWith(uri, "docker://") || hash == std::string::npos) return uri;
  uri[hash] = '/';
  // Apptainer takes the user name from its own credentials, not from USER@REGISTRY.
  const size_t registry = uri.find("://") + 3;
  if (const size_t at = uri.rfind('@', hash); at != std::string::npos)
    uri.erase(registry, at + 1 - registry);
  return uri;
}

absl::Status read_container_option(const std::string& name, const std::string& text,
                                   JobOptions* to) {
  if (name == "container-image") return check_image(to->container_image = text);
  if (name == "container-name") return read_name(text, to);
  if (name == "container-workdir") return check_workdir(to->container_workdir = text);
  if (name == "container-mounts") return add_items(text, check_mount, &to->container_mounts);
  if (name == "container-env") return add_items(text, check_variable, &to->container_env);
  const bool on = !absl::StartsWith(name, "no-");
  if (absl::EndsWith(name, "container-mount-home")) to->container_mount_home = on;
  if (absl::EndsWith(name, "container-remap-root")) to->container_remap_root = on;
  if (absl::EndsWith(name, "container-entrypoint")) to->container_entrypoint = on;
  if (name == "container-readonly") to->container_readonly = true;
  if (name == "container-writable") to->container_readonly = false;
  return absl::OkStatus();
}

absl::Status check_container(const JobOptions& options) {
  RETURN_IF_ERROR(check_name_flags(options));
  if (!has_container(options)) {
    if (options.container_workdir.empty() && options.container_mounts.empty() &&
        options.container_env.empty() && !options.container_mount_home &&
        !options.container_readonly && !options.container_remap_root &&
        !options.container_entrypoint)
      return absl::OkStatus();
    return absl::InvalidArgumentError(
        "container options require a container image or a container name");
  }
  RETURN_IF_ERROR(
      check_item_count(std::max(options.container_mounts.size(), options.container_env.size())));
  if (!options.container_image.empty()) RETURN_IF_ERROR(check_image(options.container_image));
  if (!options.container_name.empty()) RETURN_IF_ERROR(check_name(options.container_name));
  if (!options.container_workdir.empty()) RETURN_IF_ERROR(check_workdir(options.container_workdir));
  for (const std::string& mount : options.container_mounts) RETURN_IF_ERROR(check_mount(mount));
  for (const std::string& name : options.container_env) RETURN_IF_ERROR(check_variable(name));
  return absl::OkStatus();
}

void copy_container(const JobOptions& from, const std::string& dir, JobOptions* to) {
  const auto resolved = [&dir](const std::string& path) {
    if (dir.empty() || absl::StartsWith(path, "/")) return path;
    return absl::StrCat(dir, "/", path.substr(absl::StartsWith(path, "./") ? 2 : 0));
  };
  to->container_image =
      is_image_path(from.container_image) ? resolved(from.container_image) : from.container_image;
  to->container_name = from.container_name;
  to->container_workdir = from.container_workdir;
  to->container_mounts = from.container_mounts;
  for (std::string& mount : to->container_mounts) mount = resolved(mount);
  to->container_env = from.container_env;
  to->container_mount_home = from.container_mount_home;
  to->container_readonly = from.container_readonly;
  to->container_remap_root = from.container_remap_root;
  to->container_create = from.container_create;
  to->container_exec = from.container_exec;
  to->container_no_exec = from.container_no_exec;
  to->container_entrypoint = from.container_entrypoint;
}

void inherit_container(const JobSpec& job, JobOptions* step) {
  copy_container(job.options, job.work_dir, step);
  if (job.options->launch != Launch::kHold) step->container_create = false;
}

}  // namespace xce
