#include "slurm/submit/broadcast.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "common/base/status_macros.h"

namespace xce::slurm {
namespace {

// Arguments: the destination, the source's file name, its size, its mode, and its modification time
// or "". The destination appears complete or not at all.
constexpr char kFindDestination[] = "to=$1; if [ -d \"$to\" ]; then to=$to/$2; fi; ";
constexpr char kRefuseExisting[] =
    "if [ -e \"$to\" ]; then echo \"sbcast: $to: File exists\" >&2; exit 1; fi";
constexpr char kReceive[] =
    "part=$(mktemp \"$to.XXXXXX\") || exit 1; trap 'rm -f \"$part\"' EXIT; "
    "head -c \"$(($3 + 1))\" >\"$part\" && { [ \"$(wc -c <\"$part\")\" -eq \"$3\" ] || "
    "{ echo \"sbcast: $2 changed its size, or the transfer was interrupted\" >&2; false; }; } && "
    "chmod \"$4\" \"$part\" && "
    "{ [ -z \"$5\" ] || touch -d \"@$5\" \"$part\"; } && mv -f \"$part\" \"$to\"";

absl::Status on_each_host(cli::Session& session, const Broadcast& copy, const char* script,
                          const std::vector<std::string>& args, bool with_input) {
  JobBody body{"", {"/bin/sh", "-c", absl::StrCat(kFindDestination, script), "sbcast"}, {}};
  body.args.insert(body.args.end(), args.begin(), args.end());
  body.env = SharedTexts(std::vector<std::string>{"PATH=/usr/bin:/bin"});
  Step step;
  step.job = copy.job;
  cli::TaskRun run;
  run.step.name = "sbcast";
  run.step.work_dir = "/";
  run.step.body = std::make_shared<const JobBody>(std::move(body));
  run.step.step = std::make_shared<const Step>(std::move(step));
  run.mpi = "none";
  run.allocation = copy.allocation;
  if (!copy.hosts.empty()) run.places = {copy.hosts, std::vector<uint32_t>(copy.hosts.size(), 1)};
  run.input = with_input ? cli::TaskRun::kAll : cli::TaskRun::kNone;
  run.in = absl::StrReplaceAll(copy.source, {{"%", "%%"}});
  std::string failed;
  ASSIGN_OR_RETURN(const int code, cli::run_tasks(session, run, [&failed](const cli::TaskEnd& end) {
                     if (end.exit_code != 0 || !end.words.empty()) failed += " " + end.host;
                   }));
  if (code == 0 && failed.empty()) return absl::OkStatus();
  return absl::AbortedError(absl::StrCat("cannot write ", args[0], " on", failed));
}

// False for files such as those in /proc and /sys, whose reported size is not that of their content.
bool has_size(const std::string& path, int64_t size) {
  std::ifstream file(path, std::ios::binary);
  if (size > 0 && file.seekg(size - 1).get() == EOF) return false;
  return file.get() == EOF;
}

}  // namespace

absl::Status broadcast(cli::Session& session, const Broadcast& copy) {
  const std::string& source = copy.source;
  struct stat info {};
  if (::stat(source.c_str(), &info) != 0 || ::access(source.c_str(), R_OK) != 0)
    return absl::NotFoundError(absl::StrCat("Can't open `", source, "`: ", std::strerror(errno)));
  if (!S_ISREG(info.st_mode)) return absl::InvalidArgumentError(source + " is not a regular file");
  if (!has_size(source, info.st_size))
    return absl::InvalidArgumentError(absl::StrCat(
        source, " does not contain the ", info.st_size, " bytes that its size reports; ",
        "if it is a special file or is still being written, broadcast a copy of it"));
  const std::vector<std::string> args = {
      copy.destination, source.substr(source.rfind('/') + 1), absl::StrCat(info.st_size),
      absl::StrFormat("%o", info.st_mode & 0777), copy.preserve ? absl::StrCat(info.st_mtime) : ""};
  // A step of its own, so that hosts with a shared file system do not find each other's copies.
  if (!copy.force) RETURN_IF_ERROR(on_each_host(session, copy, kRefuseExisting, args, false));
  return on_each_host(session, copy, kReceive, args, true);
}

}  // namespace xce::slurm
