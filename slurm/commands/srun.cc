// srun: tasks inside a job, or in one that is made for them.
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/wait.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "frontend/session/terminal.h"
#include "libxce/base/argv.h"
#include "libxce/base/status_macros.h"
#include "libxce/client/implicit_fields.h"
#include "libxce/model/host_choice.h"
#include "libxce/model/host_names.h"
#include "libxce/submit/slurm/environment.h"
#include "libxce/text/words.h"
#include "slurm/commands.h"
#include "slurm/submit/broadcast.h"
#include "slurm/submit/steps.h"
#include "slurm/submit/submitting.h"

namespace xce::slurm {
namespace {

void tell_end(const cli::TaskEnd& end) {
  if (end.exit_code == 0 && end.words.empty()) return;
  const std::string how = !end.words.empty() ? end.words
                          : end.signal != 0 ? std::string(::strsignal(static_cast<int>(end.signal)))
                                            : absl::StrCat("Exited with exit code ", end.exit_code);
  complain(absl::StrCat(end.host, ": task ", end.rank, ": ", how));
}

// --prolog and --epilog run here, with the command as their arguments and its environment.
void run_here(const std::string& program, const cli::TaskRun& tasks) {
  if (program.empty() || program == "none") return;
  std::vector<std::string> args = tasks.step.body->args, env = tasks.step.body->env;
  args.insert(args.begin(), program);
  put_variable(absl::StrCat("SLURM_JOB_ID=", tasks.job->id), &env);
  pid_t pid = 0;
  const int error = ::posix_spawnp(&pid, program.c_str(), nullptr, nullptr, argv_of(&args).data(),
                                   argv_of(&env).data());
  if (error != 0)
    complain(absl::StrCat("cannot run ", program, ": ", ::strerror(error)));
  else
    ::waitpid(pid, nullptr, 0);
}

// "jobid 17: nodes(2):`n[1-2]', cpu counts: 2(x1),1(x1)"
void print_allocation(const Job& job) {
  std::vector<std::string> hosts;
  std::string counts;
  for (size_t first = 0, next = 0; first < job.allocs.size(); first = next) {
    for (; next < job.allocs.size() && job.allocs[next].cpus == job.allocs[first].cpus; ++next)
      hosts.push_back(job.allocs[next].host);
    absl::StrAppend(&counts, first == 0 ? "" : ",", job.allocs[first].cpus, "(x", next - first,
                    ")");
  }
  cli::complain(absl::StrCat("jobid ", job.id, ": nodes(", hosts.size(), "):`", fold(hosts),
                             "', cpu counts: ", counts));
}

// --bcast: copies the program to the job's hosts, and makes the tasks run the copy.
absl::Status send_program(cli::Session& session, const Given& given, cli::TaskRun* tasks) {
  if (given.has("multi-prog"))
    return absl::InvalidArgumentError("--bcast and --multi-prog are mutually exclusive");
  JobBody body = *tasks->step.body;
  Broadcast copy;
  copy.job = tasks->job->id;
  copy.source = find_command(body.args[0]);
  if (copy.source.empty()) copy.source = body.args[0];
  const std::string name = copy.source.substr(copy.source.rfind('/') + 1);
  std::string path = given.text("bcast");
  if (path.empty()) path = absl::StrCat("slurm_bcast_", copy.job, "_", name);
  copy.destination = absolute(path.back() == '/' ? path + name : path, tasks->step.work_dir);
  copy.force = true;
  copy.allocation = tasks->allocation;
  body.args[0] = copy.destination;
  tasks->step.body = std::make_shared<const JobBody>(std::move(body));
  return broadcast(session, copy);
}

// After tasks were killed: says so if their job was stopped, unless no controller answers soon.
void report_stopped_job(JobId id) {
  constexpr int kAskMs = 2000;
  const auto session = connect(kAskMs);
  const auto job = session.ok() ? cli::read_job(**session, id) : session.status();
  if (!job.ok() || (job->desired != Desired::kKill && !is_ended(job->state))) return;
  cli::complain(absl::StrCat("Job step aborted: job ", id, " was stopped",
                             job->reason.empty() ? "" : ": ", cli::printable(job->reason.text())));
}

// Whether the step gets less than its job has on one of its hosts. `amounts` may be empty.
bool is_partial(const std::vector<uint32_t>& amounts, const Step& step, const Job& job,
                uint64_t (*amount_of)(const Alloc&)) {
  std::map<std::string_view, uint32_t> asked;
  for (size_t i = 0; i < amounts.size(); ++i) asked[step.hosts.at(i)] = amounts[i];
  return std::any_of(job.allocs.begin(), job.allocs.end(), [&](const Alloc& alloc) {
    const auto found = asked.find(alloc.host);
    return found != asked.end() && found->second < amount_of(alloc);
  });
}

uint64_t allocated_memory_mb(const Alloc& alloc) { return alloc.memory_mb; }

uint64_t allocated_gpus(const Alloc& alloc) {
  uint64_t gpus = 0;
  for (const Gres& gres : alloc.gres) gpus += is_kind_of(gres.name, "gpu") ? gres.count : 0;
  return gpus;
}

// Older controllers may do without what the user did not ask of the step. They give every step all
// of its job's GPUs and memory.
void allow_older_controllers(xcecli_ctx_t ctx, const Given& given, const Job& job,
                             const cli::TaskRun& tasks) {
  const bool own_job = tasks.allocation != nullptr;
  const Step& step = *tasks.step.step;
  bool asks_for_gpus = false;
  for (const char* option : {"gres", "gpus", "gpus-per-node", "gpus-per-task", "tres-per-task"})
    asks_for_gpus = asks_for_gpus || given.typed(option);
  const bool asks_for_part = (asks_for_gpus && is_partial(step.gpus, step, job, allocated_gpus)) ||
                             is_partial(step.memory_mb, step, job, allocated_memory_mb);
  client::set_implicit(ctx, client::kImplicitStepShare, own_job || !asks_for_part);
  client::set_implicit(ctx, client::kImplicitEnvironment,
                       own_job || exports_all(given.text("export")));
}

// Runs the tasks in the job. Returns the exit code.
int run_in(cli::Session& session, const Job& job, const Given& given, const Surroundings& around,
           cli::TaskRun tasks) {
  const auto refuse = [&job](const absl::Status& status) {
    return complain(
        absl::StrCat("Unable to create step for job ", job.id, ": ", status.message()));
  };
  if (tasks.verbose) print_allocation(job);
  const auto warnings = place_in(job, given, around, &tasks);
  if (!warnings.ok()) return refuse(warnings.status());
  for (const std::string& warning : *warnings) cli::complain("Warning: " + warning);
  tasks.notice = [](const std::string& text) { cli::complain(text); };
  if (given.has("bcast"))
    if (const absl::Status sent = send_program(session, given, &tasks); !sent.ok())
      return refuse(sent);
  allow_older_controllers(session.ctx(), given, job, tasks);
  run_here(given.text("prolog"), tasks);
  bool killed = false;
  const auto code = cli::run_tasks(session, tasks, [&killed](const cli::TaskEnd& end) {
    killed = killed || end.signal == SIGTERM || end.signal == SIGKILL || !end.words.empty();
    tell_end(end);
  });
  if (killed) report_stopped_job(job.id);
  run_here(given.text("epilog"), tasks);
  if (given.has("immediate") && absl::IsUnavailable(code.status())) use_immediate_exit_code();
  return code.ok() ? *code : refuse(code.status());
}

int run_inside(const Given& given, Surroundings around, cli::TaskRun tasks) {
  const std::string job = given.text("jobid");
  const auto ref = cli::parse_job_ref(job);
  if (!ref.ok()) return complain("Invalid job id " + job), kUsage;
  const auto session = connect(kPatientMs);
  if (!session.ok()) return complain(std::string(session.status().message()));
  JobId id = ref->id;  // as SLURM_JOB_ID has it, which may also be an array's number
  if (ref->indices) {
    const auto found = cli::resolve_one(**session, *ref);
    if (!found.ok()) return complain(std::string(found.status().message()));
    id = found->id;
  }
  const auto found = cli::read_job(**session, id);
  const absl::Status status = found.ok() ? add_cluster(given, &around) : found.status();
  if (!status.ok())
    return complain(absl::StrCat("Unable to confirm allocation for job ", id, ": ",
                                 std::string(status.message())));
  return run_in(**session, *found, given, around, std::move(tasks));
}

// Variables that set an option besides those in the table. The options of `typed` override them.
Given with_older_variables(const Given& typed) {
  Given given, rest;
  for (const auto& [variable, option] :
       {std::pair("SLURM_NPROCS", "ntasks"), {"SLURM_NNODES", "nodes"}})
    if (const char* const text = std::getenv(variable); text != nullptr && !typed.has(option))
      given.add(option, text);
  const char* const listed = std::getenv("SLURM_ARBITRARY_NODELIST");
  if (listed != nullptr && !typed.has("nodelist") && typed.text("distribution") == "arbitrary")
    given.add("nodelist", listed);
  for (const auto& [option, text] : typed.options())
    (typed.typed(option) ? rest : given).add(option, text);
  given.mark_inherited();
  rest.words = typed.words;
  given.add(rest);
  return given;
}

// "srun a : b". A colon at the end is an argument.
bool is_heterogeneous(const std::vector<std::string>& words) {
  const auto colon = std::find(words.begin(), words.end(), ":");
  return colon != words.end() && (colon == words.begin() || colon + 1 != words.end());
}

int run(const Given& typed) {
  if (typed.text("mpi") == "list")
    return cli::print("MPI plugin types are...\n\tnone\n\tpmi2\n\tpmix\n"), 0;
  if (is_heterogeneous(typed.words)) return complain(kNoHeterogeneousJobs), kUsage;
  auto given = with_files(with_older_variables(typed));
  if (!given.ok()) return complain(std::string(given.status().message()));
  if (given->words.empty()) return complain("No command given to execute."), kUsage;
  print_options(*given);
  if (std::getenv("SLURM_TEST_EXEC") != nullptr && !given->has("multi-prog") &&
      find_command(given->words[0]).empty())
    return complain("Can not execute " + given->words[0]);
  // Tasks that do not get this PATH still run the program that it names.
  if (!exports_all(given->text("export")) && !given->has("multi-prog") &&
      !given->has("container-image"))
    if (const std::string path = find_command(given->words[0]); !path.empty())
      given->words[0] = path;
  Surroundings around = surroundings();
  auto tasks = tasks_of(*given, around);
  if (!tasks.ok()) return complain(std::string(tasks.status().message())), kUsage;
  if (given->has("multi-prog")) {
    const auto file = read_file(given->words[0]);
    if (!file.ok()) return complain(std::string(file.status().message()));
    auto command = programs_by_rank(*file, {given->words.begin() + 1, given->words.end()});
    if (!command.ok()) return complain(std::string(command.status().message()));
    JobBody body = *tasks->step.body;
    body.args = *std::move(command);
    tasks->step.body = std::make_shared<const JobBody>(std::move(body));
  }
  if (given->has("jobid") && !given->has("test-only"))
    return run_inside(*given, around, *std::move(tasks));
  return submit_with(*given, {tasks->step.name, "", {}, "", true}, "Unable to allocate resources",
                     [&](cli::Session& session, JobSpec job) -> absl::StatusOr<int> {
                       if (given->has("test-only")) return tell_start(session, std::move(job));
                       ASSIGN_OR_RETURN(const auto allocation,
                                        allocate(session, std::move(job), *given));
                       tasks->allocation = allocation.get();
                       RETURN_IF_ERROR(add_cluster(*given, &around));
                       const int code = run_in(session, allocation->job(), *given, around, *tasks);
                       allocation->end(code);
                       return code;
                     });
}

}  // namespace

Command srun() {
  std::vector<Option> options = srun_options();
  // Inside a job that name is the job's, not the step's.
  for (Option& option : options)
    if (std::string_view(option.name) == "job-name" && std::getenv("SLURM_JOB_ID") != nullptr)
      option.variable = "";
  return {"srun", std::move(options), run, "SLURM_", kUsage, true, "executable [argument...]"};
}

}  // namespace xce::slurm
