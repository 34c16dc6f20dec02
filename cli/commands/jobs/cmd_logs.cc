// xce logs: a job's output, from wherever it runs.
#include "absl/strings/str_cat.h"
#include "cli/commands.h"
#include "cli/commands/jobs/output_tail.h"
#include "frontend/session/follower.h"
#include "frontend/text/labels.h"
#include "frontend/text/words.h"
#include "libxce/base/status_macros.h"

namespace xce::cli {
namespace {

struct LogsOptions {
  JobRef job;
  bool follow = false;
  bool error = false;
  std::optional<uint64_t> tail;  // lines
};

// Where to start copying a job's output.
absl::StatusOr<uint64_t> first_offset(Session& session, JobId job, Stream stream,
                                      std::optional<uint64_t> tail) {
  if (!tail) return 0;
  const std::string what = absl::StrCat("cannot read the output of job ", job);
  const auto read = [&](uint64_t offset, uint32_t limit) -> absl::StatusOr<std::string> {
    ASSIGN_OR_RETURN(OutputChunk chunk,
                     session.read<OutputChunk>(what, [&](xcecli_ctx_t ctx, OutputChunk* to) {
                       return client::output(ctx, {job, stream, offset, limit, 0}, to);
                     }));
    if (chunk.status == 0) return std::move(chunk.data);
    return absl::Status(code_of(chunk.status), absl::StrCat(what, ": ", printable(chunk.message)));
  };
  return tail_offset(read, /*chunk=*/64 * 1024, *tail);
}

// The output of each task that has started, under its name.
absl::StatusOr<int> show_array(Session& session, JobId array, Stream stream,
                               std::optional<uint64_t> tail) {
  JobFilter filter;
  filter.array_id = array;
  int code = kOk;
  RETURN_IF_ERROR(session.all_jobs(filter, [&](const Job& task) {
    if (task.start_ms == 0) return true;
    print(absl::StrCat("==> ", id_of(task), " <==\n"));
    const absl::StatusOr<uint64_t> offset = first_offset(session, task.id, stream, tail);
    const absl::Status status = offset.ok()
                                    ? OutputReader(task.id, stream, 1, *offset).pump(session, false)
                                    : offset.status();
    if (!status.ok()) {
      complain(std::string(status.message()));
      code = exit_code_of(status);
    }
    return true;
  }));
  return code;
}

absl::StatusOr<int> run_logs(const Context& context, const LogsOptions& options) {
  ASSIGN_OR_RETURN(auto session, Session::open(context.connection));
  const Stream stream = options.error ? Stream::kStderr : Stream::kStdout;
  ASSIGN_OR_RETURN(const auto found, resolve_all(*session, {options.job}));
  const Resolved& job = found[0];
  if (found.size() > 1 || (job.array && options.follow))
    return resolve_one(*session, options.job).status();
  if (job.array) return show_array(*session, job.id, stream, options.tail);
  const bool started = !is_waiting(job.state) && job.state != JobState::kStarting;
  ASSIGN_OR_RETURN(const uint64_t offset,
                   first_offset(*session, job.id, stream, started ? options.tail : std::nullopt));
  OutputReader reader(job.id, stream, 1, offset);
  if (options.follow) {
    RETURN_IF_ERROR(follow_jobs(*session, {{job.id, {reader}}}, {}).status());
    return kOk;
  }
  if (is_waiting(job.state)) {
    return absl::FailedPreconditionError(
        absl::StrCat("job ", job.text, " is ", name_of(job.state),
                     " and has no output yet; wait for output with 'xce logs -f ", job.text,
                     "', or see why the job is waiting with 'xce job ", job.text, "'"));
  }
  RETURN_IF_ERROR(reader.pump(*session, false));
  return kOk;
}

}  // namespace

void register_logs(Registry* registry) {
  auto [command, options] = registry->add_with<LogsOptions>(
      "logs", "show a job's output",
      "  xce logs 17        the output so far\n"
      "  xce logs -f 17     follow it until the job ends\n"
      "  xce logs -e 17     standard error, if it has a separate file\n"
      "  xce logs 20[3]     one array task; 'xce logs 20' shows all tasks",
      run_logs);
  add_parsed(command.app, "ID", &options.job, parse_job_ref, "a job, or a task (17[3])", "")
      ->required();
  command.app->add_flag("-f,--follow", options.follow, "follow the output until the job ends");
  add_parsed(command.app, "-n,--tail", &options.tail, number<uint64_t>(0, INT32_MAX),
             "start with the last N lines", "N");
  command.app->add_flag("-e,--stderr", options.error,
                        "show standard error instead of standard output");
}

}  // namespace xce::cli
