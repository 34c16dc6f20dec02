// xce cp: copies files to and from the directory of a job.
#include <unistd.h>

#include <filesystem>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "cli/commands.h"
#include "cli/commands/jobs/job_selection.h"
#include "frontend/session/job_output.h"
#include "libxce/files/stream.h"
#include "model/codes/access.h"
#include "model/codes/coded_status.h"
#include "model/codes/files.h"
#include "model/codes/service.h"
#include "model/files/child.h"
#include "model/files/protocol.h"
#include "model/text/words.h"
#include "model/types/job_output.h"

namespace xce::cli {
namespace {

struct CopyOptions {
  std::vector<std::string> paths;
  bool quiet = false;
};

// "17:model.pt" or a local path.
struct CopyPlace {
  std::optional<JobRef> job;
  std::string path;
};

CopyPlace parse_copy_place(const std::string& text) {
  const size_t colon = text.find(':');
  const absl::StatusOr<JobRef> job = parse_job_ref(text.substr(0, colon));
  if (colon == std::string::npos || !job.ok()) return {std::nullopt, text};
  return {*job, text.substr(colon + 1)};
}

// An array's tasks share their directory, so its first task stands for it.
absl::StatusOr<Job> job_to_copy_with(Session& session, const JobRef& ref) {
  ASSIGN_OR_RETURN(const std::vector<Resolved> found, resolve_all(session, {ref}));
  if (found.size() != 1) return resolve_one(session, ref).status();
  JobFilter filter;
  if (found[0].array) {
    filter.array_id = found[0].id;
  } else {
    filter.ids = {found[0].id};
  }
  filter.limit = 1;
  std::optional<Job> job;
  RETURN_IF_ERROR(session.all_jobs(filter, [&job](const Job& record) {
    job = record;
    return false;
  }));
  if (!job) return no_such_job(found[0].text);
  return *std::move(job);
}

absl::Status status_of_copy(const files::ChildEnd& end) {
  if (end.exit_code == 0) return absl::OkStatus();
  const std::string why = end.output.empty()
                              ? absl::StrCat("xce_files failed with code ", end.exit_code)
                              : printable(end.output);
  if (end.exit_code == files::kCopyDisconnected || end.exit_code == files::kCopyOfNewDisconnected)
    return absl::UnavailableError(why);
  return end.exit_code == files::kCopyNotFound ? absl::NotFoundError(why)
                                               : absl::FailedPreconditionError(why);
}

absl::Status copy_one(Session& session, const CopyPlace& from, const CopyPlace& to, bool quiet) {
  ASSIGN_OR_RETURN(const std::string program, files::find_xce_files());
  ASSIGN_OR_RETURN(const Job job, job_to_copy_with(session, from.job ? *from.job : *to.job));
  const OutputPlace place = output_place(job);
  const std::string own_host = place.host == nullptr ? "" : *place.host;
  const bool shows_bar = !quiet && isatty(STDERR_FILENO) != 0;
  const std::string label = !shows_bar ? "" : from.path.empty() ? "." : printable(from.path);
  std::string host;
  bool is_new = false;
  const auto copy = [&](const files::Connected& stream) -> absl::Status {
    host = stream.host;
    ASSIGN_OR_RETURN(
        const files::ChildEnd end,
        files::run_child(
            {program, from.job ? "get" : "put", job.spec.work_dir, from.path, to.path, label},
            files::Fields::of(absl::BytesToHexString(stream.key), is_new ? 1 : 0).encode(),
            stream.socket.get()));
    is_new = is_new || end.exit_code == files::kCopyOfNewDisconnected;
    return status_of_copy(end);
  };
  absl::Status status =
      files::with_stream(calls_of(session, absl::StrCat("cannot reach the files of job ", job.id)),
                         {job.id, "", own_host}, copy);
  if (coded_text_of(status).is(code::kOutputOfOtherUser, code::kFilesOfOtherUser)) {
    return coded_status(absl::StatusCode::kPermissionDenied,
                        code::kFilesOfOtherUser(job.id, job.spec.user));
  }
  if (!own_host.empty() && !host.empty() && host != own_host)
    complain(absl::StrCat("host ", own_host, " is not available, so the copy used ", host));
  return status;
}

absl::StatusOr<int> run_cp(const Context& context, const CopyOptions& options) {
  std::vector<CopyPlace> sources;
  sources.reserve(options.paths.size());
  for (const std::string& text : options.paths) sources.push_back(parse_copy_place(text));
  CopyPlace target = sources.back();
  sources.pop_back();
  for (const CopyPlace& source : sources) {
    if (source.job.has_value() == target.job.has_value()) {
      return absl::InvalidArgumentError(
          "either the sources or the target must name a job, as in 'xce cp 17:model.pt .'");
    }
    std::error_code error;
    if (!source.job && !std::filesystem::exists(source.path, error))
      return absl::NotFoundError("there is no file " + printable(source.path));
  }
  if (!target.job && target.path.empty()) return absl::InvalidArgumentError("the target is empty");
  if (sources.size() > 1 && !target.path.empty()) target.path += "/";
  ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
  absl::Status failure;
  for (const CopyPlace& source : sources) {
    absl::Status status = copy_one(*session, source, target, options.quiet);
    if (absl::IsUnavailable(status)) return status;
    if (!status.ok()) keep_failure(status, &failure);
  }
  RETURN_IF_ERROR(failure);
  if (context.json) print_json(Json{{"copied", sources.size()}});
  return kOk;
}

}  // namespace

void register_cp(Registry* registry) {
  auto [command, options] = registry->add_with<CopyOptions>(
      "cp", "copy files to or from a job's directory",
      "  xce cp 17:model.pt .          from a running or finished job\n"
      "  xce cp '17:out/*.csv' csv/    all that match, into a directory\n"
      "  xce cp data 17:               a whole directory, to the job\n"
      "  xce cp 20[3]:~/result.txt .   from the home directory on that task's host\n"
      "A path after JOB: is relative to the job's working directory. Existing files are replaced.",
      run_cp);
  command.app->add_option("PATH", options.paths, "the sources, and then the target")
      ->required()
      ->expected(2, -1);
  command.app->add_flag("--quiet", options.quiet, "show no progress bar");
}

}  // namespace xce::cli
