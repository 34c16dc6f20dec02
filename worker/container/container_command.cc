#include "worker/container/container_command.h"

#include <algorithm>
#include <set>
#include <unordered_map>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "model/container/running_container.h"

namespace xce::worker {
namespace {

// Runs inside the container, with the arguments WORKDIR JOB_DIR HOME OWN_NAMES COMMAND... An image
// made by `enroot import` has its variables in /etc/environment and its working directory in
// /etc/rc, neither of which Apptainer reads. It also lacks the script that puts the GPU driver on
// the library path. Tasks in PyTorch images get the two variables that pyxis gives them.
constexpr char kEnterScript[] = R"sh(xce_dir=$1
[ -z "$3" ] || export HOME="$3"
if [ -f /etc/rc ] && [ -f /etc/environment ]; then
  while IFS= read -r xce_line || [ -n "$xce_line" ]; do
    case ${xce_line%%=*} in "$xce_line" | '' | [0-9]* | *[!A-Za-z0-9_]*) continue ;; esac
    case ,$4, in *,"${xce_line%%=*}",*) ;; *) export "$xce_line" ;; esac
  done </etc/environment
  while IFS='"' read -r xce_word xce_line xce_rest; do
    if [ "$xce_word" = 'cd ' ] && [ "$xce_line" != / ] && [ -d "$xce_line" ]; then
      xce_dir=${xce_dir:-$xce_line}
    fi
  done </etc/rc
fi
xce_libs=/.singularity.d/libs
case :$LD_LIBRARY_PATH: in
  *:$xce_libs:*) ;;
  *) export LD_LIBRARY_PATH="${LD_LIBRARY_PATH:+$LD_LIBRARY_PATH:}$xce_libs" ;;
esac
if [ -n "$PYTORCH_VERSION" ]; then
  export RANK="${XCE_RANK:-0}" LOCAL_RANK="${XCE_LOCAL_RANK:-0}"
fi
if [ -z "$xce_dir" ]; then
  cd "$2" 2>/dev/null
elif ! cd "$xce_dir" 2>/dev/null; then
  echo "FATAL: cannot change to the directory $xce_dir in the container" >&2
  exit 1
fi
shift 4
exec "$@")sh";

// Apptainer turns an entry point into a runscript, and gives other images one that only complains.
// enroot turns it into /etc/rc, which must not change the working directory again.
constexpr char kEntrypointScript[] = R"sh(xce_run=/.singularity.d/runscript
if [ -x $xce_run ] && [ -s $xce_run ]; then
  while IFS= read -r xce_line; do
    case $xce_line in *'There is no runscript defined'*) xce_run= ;; esac
  done <$xce_run
  [ -z "$xce_run" ] || exec $xce_run "$@"
fi
if [ -f /etc/rc ] && [ -f /etc/environment ]; then
  cd() { unset -f cd; }
  . /etc/rc
fi
exec "$@")sh";

constexpr char kRemapRootProperty[] = "--container-remap-root";
constexpr char kOwnTmpProperty[] = "own /tmp";
constexpr char kRootHomeProperty[] = "HOME=/root";

bool has_word(const std::vector<std::string>& words, const std::string& word) {
  return std::find(words.begin(), words.end(), word) != words.end();
}

std::string mount_property(const ContainerMount& mount) {
  return absl::StrCat("the mount ", mount.source, ":", mount.target, mount.readonly ? ":ro" : "");
}

std::vector<std::string> requested_properties(const Container& container, bool options_only) {
  std::vector<std::string> properties;
  if (container.remap_root) properties.emplace_back(kRemapRootProperty);
  if (container.readonly) properties.emplace_back(kReadonlyProperty);
  for (const ContainerMount& mount : container.mounts) properties.push_back(mount_property(mount));
  if (options_only) return properties;
  if (!container.readonly) properties.emplace_back("--container-writable");
  if (container.gpus != Container::Gpus::kNone) properties.emplace_back("the GPU driver");
  if (!container.imex_device.empty()) properties.push_back(container.imex_device);
  if (!container.tmp_dir.empty())
    properties.push_back(mount_property({container.tmp_dir, container.tmp_dir}));
  return properties;
}

// A field of the CSV record that --mount takes.
std::string csv_field(const char* key, const std::string& value) {
  return absl::StrCat("\"", key, "=", absl::StrReplaceAll(value, {{"\"", "\"\""}}), "\"");
}

std::string without_colors(const std::string& text) {
  std::string plain;
  bool in_escape = false;
  for (const char c : text) {
    if (c == '\033') in_escape = true;
    if (!in_escape) plain += c;
    if (absl::ascii_isalpha(c)) in_escape = false;
  }
  return plain;
}

}  // namespace

std::string failure_reason(const std::string& output) {
  const std::vector<std::string> lines =
      absl::StrSplit(without_colors(output), '\n', absl::SkipWhitespace());
  std::string reason = lines.empty() ? "" : lines.back();
  for (const std::string& line : lines)
    if (absl::StartsWith(line, "FATAL") || absl::StartsWith(line, "ERROR"))
      reason = line.substr(line.find(':') + 1);
  absl::StripAsciiWhitespace(&reason);
  return reason;
}

std::vector<ContainerMount> all_mounts(const Container& container) {
  std::vector<ContainerMount> mounts;
  if (!container.tmp_dir.empty()) mounts.push_back({container.tmp_dir, container.tmp_dir});
  mounts.insert(mounts.end(), container.mounts.begin(), container.mounts.end());
  mounts.insert(mounts.end(), container.internal_mounts.begin(), container.internal_mounts.end());
  return mounts;
}

std::vector<std::string> runtime_prefix(const Container& container) {
  // A mounted /etc/localtime could not be replaced by the tzdata package.
  const char* const no_mount =
      container.own_tmp ? "--no-mount=home,cwd,tmp,/etc/localtime" : "--no-mount=home,cwd";
  std::vector<std::string> words = {container.runtime, "--silent", "exec",
                                    "--no-eval",       no_mount,   "--pwd=/"};
  if (container.named) words.emplace_back("--writable");
  if (!container.named && !container.readonly) words.emplace_back("--writable-tmpfs");
  // A user cannot enter a container that a setuid Apptainer has started without a user namespace.
  if (container.named && !container.user_is_root) words.emplace_back("--userns");
  if (container.gpus == Container::Gpus::kNvidia) words.emplace_back("--nv");
  if (container.gpus == Container::Gpus::kAmd) words.emplace_back("--rocm");
  // For sites where Apptainer does not pass on all of /dev.
  if (!container.imex_device.empty()) words.push_back("--bind=" + container.imex_device);
  // Only the user's own ID is mapped, so the user can still delete a named container.
  if (container.remap_root && !container.user_is_root)
    words.insert(words.end(), {"--fakeroot", "--ignore-subuid", "--ignore-fakeroot-command"});
  for (const ContainerMount& mount : all_mounts(container)) {
    words.push_back(absl::StrCat("--mount=type=bind,", csv_field("source", mount.source), ",",
                                 csv_field("destination", mount.target),
                                 mount.readonly ? ",ro" : ""));
  }
  words.push_back(container.root);
  return words;
}

std::vector<std::string> setup_prefix(const Container& container) {
  const bool root_home = container.root_home && !has_word(container.own_names, "HOME");
  std::vector<std::string> words = {"/bin/sh", "-c", kEnterScript, "container"};
  words.insert(words.end(),
               {container.workdir, container.job_dir, root_home ? "/root" : container.home,
                absl::StrJoin(container.own_names, ",")});
  return words;
}

std::vector<std::string> entrypoint_prefix() {
  return {"/bin/sh", "-c", kEntrypointScript, "entrypoint"};
}

std::vector<std::string> properties_of(const Container& container) {
  std::vector<std::string> properties = requested_properties(container, /*options_only=*/false);
  if (container.own_tmp) properties.emplace_back(kOwnTmpProperty);
  if (container.root_home) properties.emplace_back(kRootHomeProperty);
  return properties;
}

std::string missing_property(const Container& wanted, const std::vector<std::string>& properties,
                             bool options_only) {
  for (const std::string& property : requested_properties(wanted, options_only))
    if (!has_word(properties, property)) return property;
  return "";
}

void adopt_properties(const std::vector<std::string>& properties, Container* container) {
  container->remap_root = has_word(properties, kRemapRootProperty);
  container->own_tmp = has_word(properties, kOwnTmpProperty);
  container->root_home = has_word(properties, kRootHomeProperty);
}

std::vector<std::string> environment_changes(const std::vector<std::string>& before,
                                             const std::vector<std::string>& after) {
  const std::set<std::string> unchanged(before.begin(), before.end());
  std::vector<std::string> changes;
  std::set<std::string> names;
  for (const std::string& entry : after) {
    names.insert(entry.substr(0, entry.find('=')));
    if (unchanged.count(entry) == 0) changes.push_back(entry);
  }
  for (const std::string& entry : before) {
    const std::string name = entry.substr(0, entry.find('='));
    if (names.insert(name).second) changes.push_back(name);
  }
  return changes;
}

void add_container_overrides(const Container& container, std::vector<std::string>* env) {
  std::unordered_map<std::string, size_t> places;
  for (size_t i = 0; i < env->size(); ++i) {
    const std::string& entry = (*env)[i];
    if (const size_t end = entry.find('='); end != std::string::npos)
      places.emplace(entry.substr(0, end), i);
  }
  for (const std::string& name : container.own_names) {
    const auto place = places.find(name);
    if (place != places.end() && name != "HOME")  // Apptainer refuses that; kEnterScript sets it
      env->push_back("APPTAINERENV_" + (*env)[place->second]);
  }
}

const char* find_variable(const std::vector<std::string>& env, const std::string& name) {
  const std::string prefix = name + "=";
  for (const std::string& entry : env)
    if (absl::StartsWith(entry, prefix)) return entry.c_str() + prefix.size();
  return nullptr;
}

}  // namespace xce::worker
