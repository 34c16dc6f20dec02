// xce logs: a job's output, from wherever it runs.
#include <algorithm>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "cli/commands.h"
#include "cli/commands/jobs/attempt_output.h"
#include "cli/commands/jobs/job_list.h"
#include "cli/commands/jobs/job_selection.h"
#include "cli/commands/jobs/local_output.h"
#include "cli/commands/jobs/output_tail.h"
#include "cli/commands/jobs/sample_names.h"
#include "cli/commands/jobs/tagged_jobs.h"
#include "cli/commands/jobs/worker_output.h"
#include "common/base/status_macros.h"
#include "frontend/session/follower.h"
#include "frontend/text/labels.h"
#include "model/text/words.h"
#include "model/types/attempt_numbers.h"
#include "model/types/job_output.h"

namespace xce::cli {
namespace {

struct LogsOptions {
  std::optional<JobRef> job;
  std::vector<std::string> tags;
  bool follow = false;
  bool error = false;
  std::optional<uint64_t> tail;  // lines
  JobFilter filter;              // only its states
  Causes causes;
  uint32_t attempt = 0;  // 0: all

  Stream stream() const { return error ? Stream::kStderr : Stream::kStdout; }
  bool selects() const { return filter.states != 0 || !causes.empty(); }
};

// Where to start copying the output.
absl::StatusOr<uint64_t> first_offset(const ReadOutput& read, std::optional<uint64_t> tail) {
  return tail ? tail_offset(read, kLogChunkBytes, *tail) : 0;
}

bool failed_to_start(const Job& job) { return job.state == JobState::kFailed && job.start_ms == 0; }

absl::Status start_error(const Job& job) {
  return absl::FailedPreconditionError(
      absl::StrCat("job ", id_of(job), " did not start: ", printable(job.reason.text())));
}

absl::Status print_all(const ReadOutput& read, uint64_t offset) {
  while (true) {
    ASSIGN_OR_RETURN(const std::string bytes, read(offset, kLogChunkBytes));
    if (bytes.empty()) return absl::OkStatus();
    print(bytes);
    offset += bytes.size();
  }
}

absl::Status show_from_worker(JobOutput& output, const Job& job, const LogsOptions& options,
                              OutputRange range) {
  const ReadOutput read = worker_output(output, job, options.stream(), range);
  ASSIGN_OR_RETURN(const uint64_t offset,
                   first_offset(read, has_output(job) ? options.tail : std::nullopt));
  if (range.end != UINT64_MAX) return print_all(read, offset);
  RETURN_IF_ERROR(
      OutputReader(job.id, options.stream(), 1, range.begin + offset).pump(output, job, false));
  return options.attempt == 0 && failed_to_start(job) ? start_error(job) : absl::OkStatus();
}

// The hosts that were found to be gone, so that the tasks of an array need not each list all hosts.
using GoneHosts = std::set<std::string>;

// Whether a pool has stopped the host of the job's output, or an administrator has removed it.
bool has_lost_its_host(Session& session, const Job& job, GoneHosts* gone) {
  const OutputPlace place = output_place(job);
  if (has_hosts(job.state) || place.host == nullptr) return false;
  const std::string& name = *place.host;
  if (gone->count(name) != 0) return true;
  const auto hosts = session.read<std::vector<Host>>("cannot list hosts", client::hosts);
  if (!hosts.ok() || std::any_of(hosts->begin(), hosts->end(), [&name](const Host& host) {
        return host.attrs.name == name && !host.is_changing_power();
      }))
    return false;
  gone->insert(name);
  return true;
}

// Prints what the job has written so far.
absl::Status show_output(Session& session, JobOutput& output, const Job& job,
                         const LogsOptions& options, GoneHosts* gone) {
  OutputRange range;
  if (options.attempt != 0) {
    ASSIGN_OR_RETURN(range, output_of_attempt(job, options.attempt, options.stream()));
  }
  absl::Status status = show_from_worker(output, job, options, range);
  if (!absl::IsResourceExhausted(status) || !has_lost_its_host(session, job, gone)) return status;
  if (const OutputPlace place = output_place(job); place.stdout_file->empty()) {
    if (failed_to_start(job)) return start_error(job);
    return absl::NotFoundError(absl::StrCat("job ", id_of(job), " has no output: its host ",
                                            *place.host,
                                            " left the cluster without reporting a start"));
  }
  ASSIGN_OR_RETURN(const ReadOutput read, local_output(job, options.stream(), range));
  ASSIGN_OR_RETURN(const uint64_t offset, first_offset(read, options.tail));
  return print_all(read, offset);
}

// "20[3]", or "20[3] S12" if the task stands for a sample.
std::string title_of(Session& session, const Job& task, SampleNames* samples) {
  const std::string sample = samples->of(session, task);
  return absl::StrCat(id_of(task), sample.empty() ? "" : " ", sample);
}

// The output of each task that has started, under its name.
absl::StatusOr<int> show_tasks(Session& session, const std::vector<Job>& tasks,
                               const LogsOptions& options) {
  int code = kOk;
  bool any = false;
  GoneHosts gone;
  SampleNames samples;
  JobOutput output(&session);
  for (const Job& task : tasks) {
    if (is_waiting(task.state) && task.starts != 0 && !has_output(task)) {
      complain(absl::StrCat("job ", id_of(task), " waits to run again; the output of its earlier ",
                            "attempts can be shown once it has started"));
    }
    if (!has_output(task) && !failed_to_start(task)) continue;
    if (attempt_number(task) < options.attempt) continue;
    any = true;
    print(absl::StrCat("==> ", title_of(session, task, &samples), " <==\n"));
    const absl::Status status = show_output(session, output, task, options, &gone);
    if (absl::IsUnavailable(status)) return status;
    if (status.ok()) continue;
    complain(std::string(status.message()));
    code = exit_code_of(status);
  }
  if (!any && (options.selects() || options.attempt != 0))
    complain("no task that has started matches");
  return code;
}

absl::StatusOr<int> follow_output(Session& session, const Job& job, const LogsOptions& options) {
  JobOutput output(&session);
  const ReadOutput read = worker_output(output, job, options.stream(), {});
  absl::StatusOr<uint64_t> start =
      first_offset(read, has_output(job) ? options.tail : std::nullopt);
  if (!start.ok() && is_waiting(job.state)) start = 0;  // the next attempt may run elsewhere
  ASSIGN_OR_RETURN(const uint64_t offset, start);
  ASSIGN_OR_RETURN(
      const auto ended,
      follow_jobs(session, {{job.id, {OutputReader(job.id, options.stream(), 1, offset)}}}, {}));
  if (ended[0].state == JobState::kFailed && ended[0].run_ms < 0)
    return absl::FailedPreconditionError(
        absl::StrCat("job ", ended[0].text, " did not start: ", printable(ended[0].reason.text())));
  return kOk;
}

// --tail applies to the tasks that have started before this command.
absl::StatusOr<int> follow_tasks(Session& session, const Connection& connection,
                                 const std::vector<Resolved>& named, const LogsOptions& options) {
  JobFilter group;
  std::set<JobId> only;
  if (options.job) {
    group.array_id = named[0].array ? named[0].id : named[0].array_id;
    for (const Resolved& one : named)
      if (!one.array) only.insert(one.id);
  } else {
    group.tags = options.tags;
    group.user = kCaller;
  }
  SampleNames samples;
  ASSIGN_OR_RETURN(const int64_t begin_ms, session.now_ms());
  const auto reader_of = [&](JobOutput& output, const Job& task) {
    const auto offset = first_offset(worker_output(output, task, options.stream(), {}),
                                     task.start_ms < begin_ms ? options.tail : std::nullopt);
    OutputReader reader(task.id, options.stream(), 1, offset.value_or(0));
    reader.set_label(title_of(session, task, &samples) + ": ");
    return reader;
  };
  RETURN_IF_ERROR(follow_group(session, for_caller(group, connection), only, reader_of));
  return kOk;
}

absl::StatusOr<int> run_logs(const Context& context, const LogsOptions& options) {
  if (options.follow && (options.selects() || options.attempt != 0))
    return absl::InvalidArgumentError(
        "--follow cannot be combined with --state, --cause or --attempt");
  if (options.job.has_value() == !options.tags.empty())
    return absl::InvalidArgumentError("specify either one job ID or --tag");
  ASSIGN_OR_RETURN(auto session, Session::open(context.connection));
  ASSIGN_OR_RETURN(const auto found,
                   options.job ? resolve_all(*session, {*options.job})
                               : resolve_tags(*session, context.connection, options.tags));
  const bool several = !options.job || found.size() > 1 || found[0].array;
  if (several && options.follow) return follow_tasks(*session, context.connection, found, options);
  ASSIGN_OR_RETURN(const auto jobs, records_of(*session, found, options.filter, options.causes));
  if (several || options.selects()) return show_tasks(*session, jobs, options);
  const std::string& id = found[0].text;
  if (jobs.empty()) return no_such_job(id);
  GoneHosts gone;
  if (options.follow && (!is_ended(jobs[0].state) || !has_lost_its_host(*session, jobs[0], &gone)))
    return follow_output(*session, jobs[0], options);
  if (is_waiting(jobs[0].state) && jobs[0].starts == 0) {
    return absl::FailedPreconditionError(
        absl::StrCat("job ", id, " is ", name_of(jobs[0].state),
                     " and has no output yet; wait for output with 'xce logs -f ", id,
                     "', or see why the job is waiting with 'xce job ", id, "'"));
  }
  JobOutput output(session.get());
  RETURN_IF_ERROR(show_output(*session, output, jobs[0], options, &gone));
  return kOk;
}

}  // namespace

void register_logs(Registry* registry) {
  auto [command, options] = registry->add_with<LogsOptions>(
      "logs", "show a job's output",
      "  xce logs 17        the output so far\n"
      "  xce logs -f 17     follow it until the job ends\n"
      "  xce logs -e 17     standard error, if it has a separate file\n"
      "  xce logs 20[3]     one array task; 'xce logs 20' shows all tasks\n"
      "  xce logs -f 20     follow all tasks; each line begins with its task\n"
      "  xce logs 20 --state failed --tail 5   the last lines of each failed task\n"
      "  xce logs 17 --attempt 2               only what the second attempt wrote",
      run_logs);
  add_parsed(command.app, "ID", &options.job, parse_job_ref, "a job, an array, or tasks (17[3])",
             "");
  add_tag_option(command.app, &options.tags, "your jobs with this tag, instead of an ID");
  command.app->add_flag("-f,--follow", options.follow, "follow the output until the job ends");
  add_parsed(command.app, "-n,--tail", &options.tail, number<uint64_t>(0, INT32_MAX),
             "start with the last N lines", "N");
  add_parsed(command.app, "-s,--state", &options.filter.states, parse_states,
             "only tasks in these comma-separated states", "STATE,...");
  add_cause_option(command.app, &options.causes);
  add_parsed(command.app, "--attempt", &options.attempt, number<uint32_t>(1, INT32_MAX),
             "only the output of this attempt", "N");
  command.app->add_flag("-e,--stderr", options.error,
                        "show standard error instead of standard output");
}

}  // namespace xce::cli
