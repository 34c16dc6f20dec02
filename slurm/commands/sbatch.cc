// sbatch: a script becomes a job.
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/base/status_macros.h"
#include "frontend/session/terminal.h"
#include "frontend/session/waiter.h"
#include "model/text/script.h"
#include "slurm/cluster_name.h"
#include "slurm/commands.h"
#include "slurm/submit/submitting.h"
#include "submission/slurm/directives.h"

namespace xce::slurm {
namespace {

constexpr char kRefused[] = "Batch job submission failed";

// Waits for its end. Gives the highest exit code of its tasks; 1 for one that did not end by itself.
int wait_for(cli::Session& session, JobId id, bool array) {
  int code = 0;
  const absl::Status status = cli::wait_for(
      session, {{absl::StrCat(id), id, array, JobState::kPending}}, 0,
      [&code](const cli::EndedJob& job) {
        const bool by_itself = job.state == JobState::kCompleted || job.state == JobState::kFailed;
        code = std::max(code, by_itself && job.exit_signal == 0 ? job.exit_code : 1);
      });
  return status.ok() ? code : complain(std::string(status.message()));
}

// Looks in the working directory, and then on PATH. Unlike a command, a script need not be
// executable. Returns `name` if there is no such script.
std::string find_script(const std::string& name) {
  const char* const path = std::getenv("PATH");
  if (path == nullptr || name.find('/') != name.npos || ::access(name.c_str(), F_OK) == 0)
    return name;
  for (const absl::string_view dir : absl::StrSplit(path, ':', absl::SkipEmpty())) {
    std::string file = absl::StrCat(dir, "/", name);
    struct stat about {};
    if (::stat(file.c_str(), &about) == 0 && S_ISREG(about.st_mode) &&
        ::access(file.c_str(), R_OK) == 0)
      return file;
  }
  return name;
}

int run(const Given& first_part) {
  const absl::StatusOr<Given> all_parts = with_later_parts(sbatch(), first_part);
  if (!all_parts.ok()) return complain_of_usage(sbatch(), all_parts.status());
  const Given& typed = *all_parts;
  Program program;
  program.has_typed_parts = typed.has(kNextPart);
  Given given;  // the script's first: they count least
  if (typed.has("wrap")) {
    if (!typed.words.empty()) return complain("Script arguments not permitted with --wrap option");
    program.name = "wrap";
    program.script = absl::StrCat("#!/bin/sh\n", typed.text("wrap"), "\n");
  } else {
    const std::string path = typed.words.empty() ? "/dev/stdin" : find_script(typed.words[0]);
    auto script = read_file(path);
    if (!script.ok()) return complain(std::string(script.status().message()));
    const std::string notice = cli::convert_script(path, &*script, XCE_MAX_SCRIPT_BYTES);
    if (!notice.empty() && !typed.has("quiet")) cli::complain(notice);
    const absl::Status right = cli::check_script(path, *script, XCE_MAX_SCRIPT_BYTES);
    if (!right.ok()) return complain(std::string(right.message()));
    const Command command = sbatch();
    const auto lines = parse_script(command, path, *script, typed.has("ignore-pbs"));
    if (!lines.ok()) return complain_of_usage(command, lines.status());
    given = *lines;
    program.script = *std::move(script);
    program.name = typed.words.empty() ? "sbatch" : path.substr(path.rfind('/') + 1);
    if (!typed.words.empty()) program.args.assign(typed.words.begin() + 1, typed.words.end());
    if (!typed.words.empty()) program.typed = path;
    for (const std::string& word : program.args) absl::StrAppend(&program.typed, " ", word);
  }
  given.add(typed);
  if (given.has("bbf")) {
    auto script = read_file(given.text("bbf"));
    if (script.ok()) script = insert_buffer_file(program.script, *script);
    if (!script.ok()) return complain(std::string(script.status().message()));
    program.script = *std::move(script);
  }
  print_options(given);
  return submit_with(
      given, std::move(program), kRefused,
      [&](cli::Session& session, JobSpec job) -> absl::StatusOr<int> {
        if (given.has("test-only")) return tell_start(session, std::move(job));
        const bool array = !job.array.empty();
        settle_script_files(&job);
        ASSIGN_OR_RETURN(const JobId id, submit(session, std::move(job)));
        const std::string cluster = given.text("clusters").empty() ? "" : cluster_name();
        if (given.has("parsable"))
          cli::print(absl::StrCat(id, cluster.empty() ? "" : ";" + cluster, "\n"));
        else if (!given.has("quiet"))
          cli::print(absl::StrCat("Submitted batch job ", id,
                                  cluster.empty() ? "" : " on cluster " + cluster, "\n"));
        return given.has("wait") ? wait_for(session, id, array) : 0;
      });
}

}  // namespace

Command sbatch() {
  return {"sbatch", sbatch_options(), run, "SBATCH_", kUsage, true, "[script [argument...]]"};
}

}  // namespace xce::slurm
