// xce submit and xce run: a script or a command becomes a job.
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "cli/commands.h"
#include "cli/commands/jobs/dry_run.h"
#include "cli/commands/jobs/part_tasks.h"
#include "cli/commands/jobs/submitting.h"
#include "cli/commands/jobs/waiting.h"
#include "cli/commands/jobs/why_text.h"
#include "cli/help.h"
#include "common/base/status_macros.h"
#include "frontend/session/follower.h"
#include "frontend/session/waiter.h"
#include "libxce/client/why_json.h"
#include "model/codes/access.h"
#include "model/codes/coded_status.h"
#include "model/codes/jobs.h"
#include "model/codes/scheduler.h"
#include "model/codes/service.h"
#include "model/types/packed_step.h"
#include "submission/slurm/limit_words.h"

namespace xce::cli {
namespace {

constexpr char kTail[] = "SCRIPT [ARGS...] | [OPTIONS] -- COMMAND [ARGS...]";

constexpr char kSubmitExamples[] =
    "  xce submit job.sh in.txt             run a script with an argument\n"
    "  xce submit -c 2 -m 2G -t 10m job.sh  two CPUs, 2 GiB, ten minutes\n"
    "  xce submit -a 0-9%2 job.sh           ten tasks, two at a time\n"
    "  xce submit --sheet s.csv job.sh      one task per row; 'id' sets XCE_ROW_ID\n"
    "  xce submit --afterok 17 next.sh      start after job 17 succeeds\n"
    "  xce submit -- gcc -O2 a.c            run a command\n"
    "  xce submit --upload . job.sh         run in a copy of this directory\n"
    "  xce submit --quiet --wait job.sh     exit with the job's own exit code\n"
    "A script may begin with lines such as\n"
    "  #XCE --cpus 2 --time 10:00 --name simulation\n"
    "These lines take the same options, and the command line overrides them. Arguments after the "
    "script are passed to it.\n"
    "--json and '--output json' select JSON output; for an output file named json, use ./json.";

constexpr char kRunExamples[] =
    "  xce run -- make test                run a command on the cluster and show its output\n"
    "  xce run hostname                    -- is optional for a command on your PATH\n"
    "  xce run -- sort < words             standard input reaches the command\n"
    "  xce run -c 4 job.sh in.txt          run a script\n"
    "  xce run --job 17 -- nvidia-smi      inside job 17, on its first host\n"
    "  xce run --job 17 --all-hosts -- sh -c 'echo $XCE_HOST $XCE_HOST_INDEX'\n"
    "                                      on every host of job 17; exits with the highest code\n"
    "  xce run --tasks 8 -- ./solver       eight parallel tasks, with MPI or $XCE_RANK\n"
    "  xce run --pty -- bash               a shell on a host of the cluster\n"
    "  xce run --port 8888 -- jupyter lab --port '$PORT'\n"
    "                                      a server that you reach at 127.0.0.1:8888\n"
    "With --job, the command starts immediately as a step of that job. It shares the job's "
    "resources, "
    "user, environment and directory, and is stopped when the job ends.\n"
    "Ctrl-C kills the job and exits with 130; a second Ctrl-C exits immediately. To leave a job "
    "running, "
    "use 'xce submit' and 'xce logs -f' instead.\n"
    "Exit codes of xce itself: 122 usage, 124 permission, 125 no primary, 126 outcome unknown.";

// How many jobs a submission of `spec` made, of which `first` is the first.
uint32_t count_of(const JobSpec& spec, const Job& first) {
  if (spec.step == nullptr) return static_cast<uint32_t>(std::max<size_t>(spec.array.size(), 1));
  if (first.array_id == 0 || first.spec.step == nullptr) return 1;
  const bool all = spec.step->hosts[0] == "*";
  return static_cast<uint32_t>(job_hosts_of(all ? *first.spec.step : *spec.step));
}

// How many jobs there are that run what `spec` says, from this one on; 0: it runs something else.
// If any, a second submission of its key is a repetition, not a mistake. The environment may
// differ: it does between two shells.
absl::StatusOr<uint32_t> runs_the_same(Session& session, JobId id, const JobSpec& spec) {
  ASSIGN_OR_RETURN(
      const auto page,
      session.read<client::JobPage>(
          absl::StrCat("cannot read job ", id,
                       ", which was submitted earlier with the same --submit-key"),
          [id](xcecli_ctx_t ctx, client::JobPage* out) { return client::job(ctx, id, out); }));
  if (page.jobs.empty() || page.jobs[0].spec.body == nullptr) return 0;
  const Job& job = page.jobs[0];
  const auto inside = [](const JobSpec& of) { return of.step == nullptr ? 0 : of.step->job; };
  const auto sheet_of = [](const JobSpec& of) { return std::string(sheet_in(of.body->env)); };
  const bool same = job.spec.body->args == spec.body->args &&
                    job.spec.body->script == spec.body->script &&
                    inside(job.spec) == inside(spec) && sheet_of(job.spec) == sheet_of(spec);
  return same ? count_of(spec, job) : 0;
}

absl::StatusOr<Submitted> submit(Session& session, const SubmitCommand& command, Submission* job) {
  RETURN_IF_ERROR(find_awaited(session, job));
  ASSIGN_OR_RETURN(JobSpec spec, job->spec());
  RETURN_IF_ERROR(upload_for_new_job(session, command.upload, command.quiet, &spec));
  set_interrupt_note(
      "\n"
      "xce: interrupted while submitting; the job may have been submitted, so check 'xce jobs'\n");
  Result result;
  const auto rc = session.write("cannot submit", spec, &result);
  set_interrupt_note("");
  // Whether libxce's own resending found it there is no business of a person's.
  if (rc.ok()) return Submitted{result.job, result.count, false};
  xce_error_t last{};
  xcecli_last_error(&last);
  if (rc.status().code() != absl::StatusCode::kAlreadyExists || last.job == 0) return rc.status();
  const absl::StatusOr<uint32_t> same = runs_the_same(session, last.job, spec);
  // A blocked user cannot read the job, but the controller has compared it.
  if (!same.ok() && spec.step == nullptr &&
      coded_text_of(rc.status()).is(code::kJobAlreadySubmitted))
    return Submitted{last.job, count_of(spec, Job()), true};
  RETURN_IF_ERROR(same.status());
  if (*same > 0) return Submitted{last.job, *same, true};
  return absl::AlreadyExistsError(absl::StrCat(
      "the submit key was already used for job ", last.job, ", which runs a different command; ",
      "use another --submit-key, or see 'xce job ", last.job, "'"));
}

void report(const Context& context, const SubmitCommand& command, bool array,
            const Submitted& submitted) {
  if (context.json) {
    print_json(json_of(submitted, array));
  } else if (command.quiet) {
    print(absl::StrCat(submitted.job, "\n"));
  } else {
    const std::string there = submitted.existing ? " (already submitted with this key)" : "";
    print(array ? absl::StrCat("Submitted job array ", submitted.job, " (", submitted.count,
                               submitted.count == 1 ? " task)" : " tasks)", there, "\n")
                : absl::StrCat("Submitted job ", submitted.job, there, "\n"));
  }
}

absl::StatusOr<Json> outlook_of(Session& session, Submission* job) {
  RETURN_IF_ERROR(find_awaited(session, job));
  ASSIGN_OR_RETURN(const auto spec, job->spec());
  return session.read<Json>("", [&spec](xcecli_ctx_t ctx, Json* answer) {
    return client::explain_submission(ctx, spec, answer);
  });
}

// Whether an error of outlook_of() is about the job, rather than about the question.
bool refuses_job(const absl::Status& status) {
  const CodedText why = coded_text_of(status);
  if (why.is(code::kSchedulerLacksJob) || why.is(code::kSchedulerCommandTooLong) ||
      why.is(code::kHiddenJobDenied))
    return false;
  if (absl::IsResourceExhausted(status))
    return slurm::is_final_refusal(status) || !slurm::refusing_limit_word(status).empty();
  return absl::IsFailedPrecondition(status) || absl::IsInvalidArgument(status) ||
         absl::IsNotFound(status) || absl::IsPermissionDenied(status);
}

// A dry run also works without a cluster, so it does not wait long for one.
absl::StatusOr<int> run_dry(const Context& context, const SubmitCommand& command,
                            const JobSpec& spec, Submission* job) {
  constexpr int kDeadlineMs = 5000;
  RETURN_IF_ERROR(preview_upload(command.upload, command.quiet));
  Connection connection = context.connection;
  if (!connection.deadline_given) connection.deadline_ms = kDeadlineMs;
  const auto session = Session::open(connection);
  const absl::StatusOr<Json> outlook =
      session.ok() ? outlook_of(**session, job) : absl::StatusOr<Json>(session.status());
  const std::string why(outlook.status().message());
  if (session.ok() && refuses_job(outlook.status()))
    return coded_status(
        outlook.status().code(),
        coded_text_of(outlook.status()).with_text("the job would be refused: " + why));
  if (command.quiet && !context.json) return kOk;
  if (context.json) {
    Json json = dry_run_json(spec);
    json["outlook"] = outlook.value_or(Json());
    print_json(json);
  } else {
    print(dry_run_text(spec));
    if (outlook.ok()) print(why_text(*outlook, "", absl::ToUnixMillis(absl::Now())));
  }
  if (!outlook.ok()) complain("cannot tell when it would start: " + why);
  return kOk;
}

absl::StatusOr<int> run_submit(const Context& context, const SubmitCommand& command) {
  Submission job;
  RETURN_IF_ERROR(prepare(context, command.options, &job));
  ASSIGN_OR_RETURN(const auto checked, job.spec());
  if (command.dry_run) return run_dry(context, command, checked, &job);
  ASSIGN_OR_RETURN(auto session, Session::open(context.connection));
  ASSIGN_OR_RETURN(const auto submitted, submit(*session, command, &job));
  const bool array = !checked.array.empty();
  report(context, command, array, submitted);
  if (const auto& columns = checked.options->sheet_columns; !columns.empty() && !command.quiet)
    complain(absl::StrCat("each task gets ", absl::StrJoin(columns, ", "), " (header on line ",
                          job.sheet_header_line(), ")"));
  if (!command.wait) return kOk;
  Resolved target{absl::StrCat(submitted.job), submitted.job, array, JobState::kPending};
  ASSIGN_OR_RETURN(const Waited waited,
                   wait_and_report(context, *session, {target}, 0, {command.quiet}));
  for (const EndedJob& one : waited.jobs)
    if (one.exit_code != kOk) return one.exit_code;
  return kOk;
}

// After Ctrl-C: kills the jobs, whatever the cluster is doing, and tells.
int kill_and_leave(Session& session, const std::vector<JobId>& ids) {
  const int signal = interrupted();
  const std::string jobs =
      absl::StrCat(ids.size() == 1 ? "job " : "jobs ", absl::StrJoin(ids, " "));
  JobControl kill;
  kill.ids = ids;
  const auto rc = session.write("cannot kill " + jobs, kill);
  if (rc.ok()) {
    complain(
        absl::StrCat("interrupted: ", jobs, ids.size() == 1 ? " is" : " are", " being killed"));
  } else {
    complain(absl::StrCat("interrupted, but ", jobs,
                          " may still be running: ", std::string(rc.status().message()),
                          "; kill it with 'xce kill ", absl::StrJoin(ids, " "), "'"));
  }
  return 128 + signal;
}

std::string words_of(const JobRef& ref) {
  return ref.indices ? format_job_id(ref.id, ref.id, ref.indices->front()) : absl::StrCat(ref.id);
}

// Names the job that the command is to run in.
absl::Status step_into(Session& session, const SubmitCommand& command, Submission* job) {
  const JobRef& ref = *command.job;
  JobId id = ref.id;
  if (ref.indices.has_value()) {
    ASSIGN_OR_RETURN(const auto task, resolve_one(session, ref));
    id = task.id;
  }
  std::vector<std::string> hosts = command.hosts;
  std::sort(hosts.begin(), hosts.end());
  hosts.erase(std::unique(hosts.begin(), hosts.end()), hosts.end());
  if (command.all_hosts) hosts = {"*"};
  return job->set_step(command.options, id, std::move(hosts));
}

absl::Status check_run(const SubmitCommand& command) {
  if (command.options.has("--array") || command.options.has("--sheet"))
    return absl::InvalidArgumentError("'xce run' cannot run an array; use 'xce submit'");
  if (!command.job && (command.all_hosts || !command.hosts.empty()))
    return absl::InvalidArgumentError("--host and --all-hosts require --job");
  if (command.job && command.upload.any())
    return absl::InvalidArgumentError("a step runs in its job's directory; use 'xce cp' instead");
  if (command.all_hosts && !command.hosts.empty())
    return absl::InvalidArgumentError("--host and --all-hosts cannot be used together");
  if (command.has_tasks() && (command.all_hosts || !command.hosts.empty()))
    return absl::InvalidArgumentError(
        "--host and --all-hosts cannot be used with parallel tasks; use --hosts to select hosts");
  return absl::OkStatus();
}

// Follows what was started to its end. The code that stands for it is the highest.
absl::StatusOr<int> follow(Session& session, const SubmitCommand& command, bool own_errors,
                           const Submitted& submitted) {
  std::vector<JobId> ids;
  std::vector<FollowedJob> jobs;
  for (uint32_t i = 0; i < submitted.count; ++i) {
    const JobId id = ids.emplace_back(submitted.job + i);
    FollowedJob& job = jobs.emplace_back(FollowedJob{id, {{id, Stream::kStdout, 1}}});
    if (own_errors) job.readers.emplace_back(id, Stream::kStderr, 2);
  }
  if (!command.quiet) {
    complain(absl::StrCat(ids.size() == 1 ? "job " : "jobs ", absl::StrJoin(ids, " "),
                          !command.job ? "" : absl::StrCat(" inside job ", words_of(*command.job)),
                          " (Ctrl-C kills ", ids.size() == 1 ? "it)" : "them)"));
  }
  const auto ended = follow_jobs(session, std::move(jobs), {false, !command.quiet});
  if (interrupted() != 0 && !ended.ok()) return kill_and_leave(session, ids);
  if (!ended.ok()) return ended.status();
  int code = 0;
  for (const EndedJob& job : *ended) {
    if (!command.quiet && job.state != JobState::kCompleted) complain(outcome_words(job));
    code = std::max(code, job.exit_code);
  }
  return code;
}

// Whether standard input is a file or a pipe, and so may be meant for the command.
bool has_redirected_input(const SubmitCommand& command) {
  struct stat input {};
  return !command.options.has("--input") && fstat(0, &input) == 0 && !S_ISCHR(input.st_mode) &&
         !(S_ISREG(input.st_mode) && input.st_size == 0);
}

// A command that gets input runs as one task, as with srun. Returns what rules that out: a script,
// or an option that only a batch job has. Empty if nothing does.
std::string obstacle_to_input(const Context& context, const SubmitCommand& command) {
  for (const char* option :
       {"--requeue", "--retries", "--retry-on", "--retry-memory", "--expedite",
        "--progress-timeout", "--submit-key", "--output", "--error", "--warn", "--calendar"})
    if (command.options.has(option)) return option;
  if (!context.tail.after_dashes) return "a script";
  return command.all_hosts || !command.hosts.empty() ? "--host or --all-hosts" : "";
}

// An empty pipe is no mistake, because many programs pass on one that they never write to.
bool has_unread_input() {
  int bytes = 0;
  return ioctl(0, FIONREAD, &bytes) == 0 && bytes > 0;
}

std::string lost_input_text(const std::string& obstacle) {
  return absl::StrCat("standard input does not reach a job with ", obstacle,
                      "; use --input FILE, or add < /dev/null if the job needs no input");
}

// Whether `word` is a program on PATH, and not a file in the current directory.
bool names_command(const std::string& word) {
  const char* const path = std::getenv("PATH");
  struct stat info {};
  if (path == nullptr || word.find('/') != std::string::npos || lstat(word.c_str(), &info) == 0)
    return false;
  for (const absl::string_view dir : absl::StrSplit(path, ':', absl::SkipEmpty())) {
    const std::string file = absl::StrCat(dir, "/", word);
    if (stat(file.c_str(), &info) == 0 && S_ISREG(info.st_mode) && access(file.c_str(), X_OK) == 0)
      return true;
  }
  return false;
}

// Whether a command is to run as the tasks of its parts. A script starts its tasks itself.
bool runs_tasks_of_parts(const Context& context, const SubmitCommand& command) {
  Submission job;
  if (!context.tail.after_dashes || !job.set_options(command.options).ok()) return false;
  const absl::StatusOr<JobSpec> spec = job.spec();
  return spec.ok() && parts_have_tasks(*spec);
}

absl::StatusOr<int> run_run(Context context, const SubmitCommand& command) {
  RETURN_IF_ERROR(check_run(command));
  if (!context.tail.words.empty() && names_command(context.tail.words[0]))
    context.tail.after_dashes = true;
  const bool has_input = has_redirected_input(command);
  const std::string obstacle = has_input ? obstacle_to_input(context, command) : "";
  if (command.has_tasks() || runs_tasks_of_parts(context, command) ||
      (has_input && obstacle.empty()))
    return run_with_tasks(context, command);
  if (!obstacle.empty() && has_unread_input())
    return absl::InvalidArgumentError(lost_input_text(obstacle));
  Submission job;
  RETURN_IF_ERROR(prepare(context, command.options, &job, command.job.has_value()));
  ASSIGN_OR_RETURN(const auto spec, job.spec());
  if (!spec.array.empty())
    return absl::InvalidArgumentError("'xce run' cannot run an array; use 'xce submit'");
  ASSIGN_OR_RETURN(auto session, Session::open(context.connection));
  if (command.job.has_value()) {
    RETURN_IF_ERROR(step_into(*session, command, &job));
  }
  ASSIGN_OR_RETURN(const auto submitted, submit(*session, command, &job));
  remember_interrupt();
  ASSIGN_OR_RETURN(const int code, follow(*session, command, !spec.stderr_path.empty(), submitted));
  if (obstacle.empty() || !has_unread_input()) return code;
  // A slow writer's input has come since. The exit code of a refusal would deny that the job ran.
  complain("the job ran without its input: " + lost_input_text(obstacle));
  return code != 0 ? code : 1;
}

}  // namespace

void register_submit(Registry* registry) {
  auto [submit, submitted] = registry->add_with<SubmitCommand>(
      "submit", "submit a script or a command as a job", kSubmitExamples, run_submit);
  add_submit_options(submit.app, &submitted.options);
  add_upload_options(submit.app, &submitted.upload);
  CLI::Option* const wait = submit.app->add_flag(
      "--wait,-W", submitted.wait, "wait for the job to finish, and exit with its exit code");
  submit.app
      ->add_flag("--dry-run", submitted.dry_run,
                 "check the options and the sheet, list the tasks, say when the job would start, "
                 "and submit nothing")
      ->excludes(wait);
  submit.app->add_flag("--quiet", submitted.quiet, "print only the job ID");
  submit.takes_tail = true;
  use_job_help(submit.app, kTail);
  submit.own_codes = [&waits = submitted.wait] { return waits; };
}

void register_run(Registry* registry) {
  auto [run, followed] = registry->add_with<SubmitCommand>(
      "run", "submit a job, show its output, and exit with its exit code", kRunExamples, run_run);
  add_submit_options(run.app, &followed.options);
  add_upload_options(run.app, &followed.upload);
  run.app->add_flag("--quiet", followed.quiet, "print nothing but the job's output");
  add_parsed(run.app, "-J,--job", &followed.job, parse_job_ref,
             "run as a step of this running job, such as 17 or 20[3]", "ID");
  run.app
      ->add_option(
          "-w,--host", followed.hosts,
          "run on this host instead of the job's first host (requires --job; can be repeated)")
      ->type_name("HOST")
      ->expected(1)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
  run.app->add_flag("--all-hosts", followed.all_hosts,
                    "run once on each of the job's hosts (requires --job)");
  run.app->add_flag("--label", followed.label, "prefix each output line with the task's rank");
  run.app->add_flag("--pty", followed.pty, "connect the first task to this terminal");
  add_parsed(run.app, "--port", &followed.port, number<uint16_t>(0, UINT16_MAX),
             "give the job a free port as $PORT, and forward this port of 127.0.0.1 to it (0: any)",
             "N");
  run.takes_tail = true;
  use_job_help(run.app, kTail);
  run.own_codes = [] { return true; };
}

}  // namespace xce::cli
