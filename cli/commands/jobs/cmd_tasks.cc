// xce alloc and xce run --tasks: hosts that are held for commands here, and processes that start
// together on them.
#include <cstdlib>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "cli/commands/jobs/part_tasks.h"
#include "cli/commands/jobs/submitting.h"
#include "cli/commands/outside/local_port.h"
#include "cli/help.h"
#include "frontend/launch/tasks.h"
#include "frontend/text/labels.h"
#include "common/base/status_macros.h"
#include "model/container/container_options.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

// Scripts are for `xce submit`: here the first word is always a command.
Context with_command(const Context& context) {
  Context out = context;
  out.tail.after_dashes = true;
  return out;
}

absl::StatusOr<std::unique_ptr<Allocation>> allocate(Session& session, Submission* job,
                                                     const SubmitCommand& command) {
  RETURN_IF_ERROR(find_awaited(session, job));
  ASSIGN_OR_RETURN(JobSpec spec, job->spec());
  if (command.port) {
    JobOptions options = spec.options;
    options.free_port = true;
    spec.options = std::move(options);
  }
  if (!spec.options->sheet_columns.empty())
    return absl::InvalidArgumentError("--sheet works only with 'xce submit'");
  if (!spec.array.empty())
    return absl::InvalidArgumentError("--array works only with 'xce submit'");
  const Recovery& recovery = spec.recovery;
  if (spec.requeue || recovery.expedite || recovery.retries != 0 ||
      recovery.progress_timeout_s != 0) {
    return absl::InvalidArgumentError(
        "a job with connected tasks cannot restart; use 'xce submit'");
  }
  RETURN_IF_ERROR(upload_for_new_job(session, command.upload, command.quiet, &spec));
  return Allocation::get(session, std::move(spec), [quiet = command.quiet](const Job& waiting) {
    if (!quiet && !waiting.reason.empty())
      complain(absl::StrCat("job ", waiting.id, " waits: ", printable(waiting.reason.text())));
  });
}

void read_input(const std::string& text, TaskRun* run) {
  if (text == "none")
    run->input = TaskRun::kNone;
  else if (absl::SimpleAtoi(text, &run->input_rank))
    run->input = TaskRun::kOne;
  else if (text != "all")
    run->in = text;
}

// The tasks that the options ask for, in that job.
TaskRun tasks_of(const SubmitCommand& command, const JobSpec& spec, JobId job) {
  const JobOptions& options = spec.options;
  TaskRun run;
  run.step.name = spec.name;
  run.step.work_dir = spec.work_dir;
  run.step.umask = spec.umask;
  run.step.time_limit_s = spec.time_limit_s;
  run.step.cpus = spec.cpus;
  run.step.body = spec.body;
  JobOptions container;
  copy_container(options, "", &container);
  container.rank_variables = options.rank_variables;
  container.resource_limits = options.resource_limits;
  run.step.options = std::move(container);
  Step step;
  step.job = job;
  if (command.options.has("--cpus")) step.share = StepShare::kExact;
  run.step.step = std::make_shared<const Step>(std::move(step));
  const bool counts_tasks = options.tasks != 0 || parts_have_tasks(spec);
  const bool is_single = command.pty || command.port || command.unbuffered || !command.has_tasks();
  run.tasks = is_single && !counts_tasks ? 1 : options.tasks;
  run.tasks_per_host = options.tasks_per_host;
  if (!options.task_gres.empty()) run.gpus_per_task = options.task_gres[0].count;
  if (command.job) {  // which has more than is asked for
    if (command.options.has("--nodes")) run.hosts = spec.nodes;
    run.wanted_hosts = options.wanted_hosts;
    run.refused_hosts = options.refused_hosts;
  }
  read_input(spec.stdin_path.get(), &run);
  run.out = spec.stdout_path.get();
  run.err = spec.stderr_path.empty() ? run.out : spec.stderr_path.get();
  run.append = options.append;
  run.label = command.label;
  run.pty = command.pty;
  run.unbuffered = command.unbuffered;
  return run;
}

// Whether a step inside a job gives only its number of tasks, and leaves their layout to the job.
bool leaves_layout_to_job(const SubmitOptions& options) {
  for (const char* const option :
       {"--nodes", "--hosts", "--not-hosts", "--tasks-per-node", "--cpus", "--gpus-per-task"})
    if (options.has(option)) return false;
  return options.has("--tasks");
}

absl::StatusOr<int> run_alloc(const Context& context, const SubmitCommand& command) {
  Context own = with_command(context);
  if (own.tail.words.empty()) {
    const char* const shell = std::getenv("SHELL");
    own.tail.words = {shell == nullptr ? "/bin/sh" : shell};
  }
  Submission job;
  RETURN_IF_ERROR(prepare(own, command.options, &job));
  ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
  ASSIGN_OR_RETURN(const auto allocation, allocate(*session, &job, command));
  const Job& held = allocation->job();
  if (!command.quiet)
    complain(absl::StrCat("job ", held.id, " has allocated ", hosts_of(held),
                          "; the allocation ends when '", own.tail.words[0], "' exits"));
  bool revoked = false;
  ASSIGN_OR_RETURN(const int code, allocation->run(own.tail.words, &revoked));
  if (revoked)
    complain(absl::StrCat("job ", held.id, " has ended; run 'xce job ", held.id, "' to see why"));
  allocation->end(code);
  return code;
}

}  // namespace

absl::StatusOr<int> run_with_tasks(const Context& context, const SubmitCommand& command) {
  Submission job;
  RETURN_IF_ERROR(prepare(with_command(context), command.options, &job, command.job.has_value()));
  std::optional<LocalPort> port;  // first, so that one in use costs no allocation
  if (command.port) {
    ASSIGN_OR_RETURN(port, LocalPort::open(*command.port));
  }
  // A job outlives an outage, so its script must not fail for wanting a step meanwhile.
  Connection connection = context.connection;
  if (command.job && !connection.deadline_given && std::getenv("XCE_JOB_ID") != nullptr)
    connection.deadline_ms = kPatientMs;
  ASSIGN_OR_RETURN(const auto session, Session::open(connection));
  const auto tell = [&command](const TaskEnd& end) {
    if (command.quiet || (end.exit_code == 0 && end.words.empty())) return;
    complain(absl::StrCat("task ", end.rank, " on ", end.host, ": ",
                          end.words.empty()
                              ? "exit code " + exit_code_words(end.exit_code, end.signal)
                              : printable(end.words)));
  };
  if (command.job) {
    JobId inside = command.job->id;  // an array's ID means its first task
    if (command.job->indices.has_value()) {
      ASSIGN_OR_RETURN(const Resolved task, resolve_one(*session, *command.job));
      inside = task.id;
    }
    RETURN_IF_ERROR(job.set_step(command.options, inside, {}, true));
    ASSIGN_OR_RETURN(const JobSpec spec, job.spec());
    TaskRun tasks = tasks_of(command, spec, inside);
    if (leaves_layout_to_job(command.options)) {
      ASSIGN_OR_RETURN(tasks.job, read_job(*session, inside));
      place_tasks_by_part(*tasks.job, &tasks);
    }
    if (port) {
      ASSIGN_OR_RETURN(const Job served, read_job(*session, inside));
      RETURN_IF_ERROR(port->forward_to(served, command.quiet, &tasks));
    }
    return run_tasks(*session, tasks, tell);
  }
  ASSIGN_OR_RETURN(const auto allocation, allocate(*session, &job, command));
  ASSIGN_OR_RETURN(const JobSpec spec, job.spec());
  TaskRun tasks = tasks_of(command, spec, allocation->job().id);
  tasks.allocation = allocation.get();
  tasks.step.work_dir = allocation->job().spec.work_dir;  // in which "~" has been expanded
  place_tasks_by_part(allocation->job(), &tasks);
  if (port) RETURN_IF_ERROR(port->forward_to(allocation->job(), command.quiet, &tasks));
  ASSIGN_OR_RETURN(const int code, run_tasks(*session, tasks, tell));
  allocation->end(code);
  return code;
}

void register_alloc(Registry* registry) {
  auto [alloc, command] = registry->add_with<SubmitCommand>(
      "alloc", "allocate hosts while a local command or shell runs",
      "  xce alloc -N 2 -t 1h                a shell with XCE_JOB_ID and XCE_NODELIST set\n"
      "  xce alloc --tasks 8 -- mpirun ./solver\n"
      "  xce run --job $XCE_JOB_ID --tasks 8 -- ./solver\n"
      "                                      in that shell: run on the allocated hosts\n"
      "The exit codes are the same as for 'xce run'.",
      run_alloc);
  add_submit_options(alloc.app, &command.options);
  alloc.app->add_flag("--quiet", command.quiet, "print only errors");
  alloc.takes_tail = true;
  use_job_help(alloc.app, "[-- COMMAND [ARGS...]]");
  alloc.own_codes = [] { return true; };
}

}  // namespace xce::cli
