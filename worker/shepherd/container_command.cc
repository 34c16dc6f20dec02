#include "worker/shepherd/container_command.h"

#include <unordered_map>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"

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

std::vector<std::string> container_prefix(const Container& container) {
  std::vector<std::string> words = {container.runtime,     "--silent", "exec", "--no-eval",
                                    "--no-mount=home,cwd", "--pwd=/"};
  if (container.writes == Container::Writes::kDiscarded) words.emplace_back("--writable-tmpfs");
  if (container.writes == Container::Writes::kKept) words.emplace_back("--writable");
  if (container.gpus == Container::Gpus::kNvidia) words.emplace_back("--nv");
  if (container.gpus == Container::Gpus::kAmd) words.emplace_back("--rocm");
  // For sites where Apptainer does not pass on all of /dev.
  if (!container.imex_device.empty()) words.push_back("--bind=" + container.imex_device);
  // Only the user's own ID is mapped, so the user can still delete a named container.
  if (container.remap_root)
    words.insert(words.end(), {"--fakeroot", "--ignore-subuid", "--ignore-fakeroot-command"});
  for (const ContainerMount& mount : container.mounts) {
    words.push_back(absl::StrCat("--mount=type=bind,", csv_field("source", mount.source), ",",
                                 csv_field("destination", mount.target),
                                 mount.readonly ? ",ro" : ""));
  }
  words.insert(words.end(),
               {container.root, "/bin/sh", "-c", kEnterScript, "container", container.workdir,
                container.job_dir, container.home, absl::StrJoin(container.own_names, ",")});
  return words;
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
