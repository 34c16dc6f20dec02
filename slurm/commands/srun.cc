// srun: tasks inside a job, or in one that is made for them.
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/base/argv.h"
#include "common/base/status_macros.h"
#include "frontend/session/terminal.h"
#include "model/fit/parts.h"
#include "model/text/words.h"
#include "model/types/host_choice.h"
#include "model/types/host_names.h"
#include "slurm/commands.h"
#include "slurm/display/show.h"
#include "slurm/step_context.h"
#include "slurm/submit/broadcast.h"
#include "slurm/submit/heterogeneous_steps.h"
#include "slurm/submit/host_range.h"
#include "slurm/submit/steps.h"
#include "slurm/submit/submitting.h"
#include "submission/hetjob/variables.h"
#include "submission/slurm/environment.h"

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

// Runs the tasks in the job. Returns the exit code.
int run_in(cli::Session& session, const Job& job, std::vector<SrunPart> parts) {
  const Given& given = parts.front().given;  // has the options of the whole step
  const auto refuse = [&job](const absl::Status& status) {
    return complain(
        absl::StrCat("Unable to create step for job ", job.id, ": ", status.message()));
  };
  if (given.has("verbose")) print_allocation(job);
  for (SrunPart& part : parts)
    if (const absl::Status read = add_step_context(session, job, part.given, &part.around); !read.ok())
      return refuse(read);
  cli::TaskRun tasks;
  const auto warnings = place_parts(job, parts, &tasks);
  if (!warnings.ok()) return refuse(warnings.status());
  if (const absl::Status read = apply_queue_defaults(session, job, given, &tasks); !read.ok())
    return refuse(read);
  for (const std::string& warning : *warnings) cli::complain("Warning: " + warning);
  tasks.notice = [](const std::string& text) { cli::complain(text); };
  if (given.has("bcast"))
    if (const absl::Status sent = send_program(session, given, &tasks); !sent.ok())
      return refuse(sent);
  parts.front().tasks.step.body = tasks.step.body;  // for another layout; --bcast has changed it
  run_here(given.text("prolog"), tasks);
  bool killed = false;
  const auto each = [&killed](const cli::TaskEnd& end) {
    killed = killed || end.signal == SIGTERM || end.signal == SIGKILL || !end.words.empty();
    tell_end(end);
  };
  const auto code = tasks.step.step->never_waits
                        ? run_on_free_cpus(session, parts.front(), tasks, each)
                        : cli::run_tasks(session, tasks, each);
  if (killed) report_stopped_job(job.id);
  run_here(given.text("epilog"), tasks);
  if (given.has("immediate") && absl::IsUnavailable(code.status())) use_immediate_exit_code();
  return code.ok() ? *code : refuse(code.status());
}

absl::Status add_cluster_to_parts(cli::Session& session, std::vector<SrunPart>* parts) {
  for (SrunPart& part : *parts)
    if (needs_cluster(part.given)) RETURN_IF_ERROR(add_cluster(session, &part.around));
  return absl::OkStatus();
}

// The ID of a part of a heterogeneous job stands for the job, and makes that part the default.
absl::StatusOr<Job> read_job_or_whole(cli::Session& session, JobId id,
                                      std::vector<SrunPart>* parts) {
  absl::StatusOr<Job> job = cli::read_job(session, id);
  if (!absl::IsNotFound(job.status())) return job;
  ASSIGN_OR_RETURN(const auto named, find_part(session, {cli::JobRef{id, std::nullopt}}));
  if (!named) return job;
  if (parts->size() == 1 && !parts->front().given.has("het-group"))
    parts->front().group = named->number;
  return named->job;
}

int run_inside(std::vector<SrunPart> parts) {
  const std::string job = parts.front().given.text("jobid");
  const auto ref = cli::parse_job_ref(job.substr(0, job.find('+')));  // see group_of_job_id()
  if (!ref.ok()) return complain("Invalid job id " + job), kUsage;
  const auto session = connect(kPatientMs);
  if (!session.ok()) return complain(std::string(session.status().message()));
  JobId id = ref->id;  // as SLURM_JOB_ID has it, which may also be an array's number
  if (ref->indices) {
    const auto found = cli::resolve_one(**session, *ref);
    if (!found.ok()) return complain(std::string(found.status().message()));
    id = found->id;
  }
  const auto found = read_job_or_whole(**session, id, &parts);
  const absl::Status status = found.ok() ? add_cluster_to_parts(**session, &parts) : found.status();
  if (!status.ok())
    return complain(absl::StrCat("Unable to confirm allocation for job ", id, ": ",
                                 std::string(status.message())));
  return run_in(**session, *found, parts);
}

// Adds the options of `typed` to inherited ones, and keeps which of them were really typed.
Given after_inherited(Given given, const Given& typed) {
  Given rest;
  for (const auto& [option, text] : typed.options())
    (typed.typed(option) ? rest : given).add(option, text);
  given.mark_inherited();
  rest.words = typed.words;
  given.add(rest);
  return given;
}

// Variables that set an option besides those in the table. The options of `typed` override them.
Given with_older_variables(const Given& typed) {
  Given given;
  for (const auto& [variable, option] :
       {std::pair("SLURM_NPROCS", "ntasks"), {"SLURM_NNODES", "nodes"}})
    if (const char* const text = std::getenv(variable); text != nullptr && !typed.has(option))
      given.add(option, text);
  const char* const listed = std::getenv("SLURM_ARBITRARY_NODELIST");
  if (listed != nullptr && !typed.has("nodelist") && typed.text("distribution") == "arbitrary")
    given.add("nodelist", listed);
  return after_inherited(std::move(given), typed);
}

// Fills in all but the group. Returns 0, or the exit code after an error.
int read_srun_part(const Given& typed, SrunPart* part) {
  auto given = with_files(with_older_variables(typed));
  if (!given.ok()) return complain(std::string(given.status().message()));
  if (given->words.empty()) return complain("No command given to execute."), kUsage;
  print_options(*given);
  if (std::getenv("SLURM_TEST_EXEC") != nullptr && !given->has("multi-prog") &&
      find_command(given->words[0]).empty())
    return complain("Can not execute " + given->words[0]);
  // Tasks that do not get this PATH still run the program that it names.
  if (!exports_all(given->text("export")) && !given->has("multi-prog") &&
      !given->has("container-image") && !given->has("container-name"))
    if (const std::string path = find_command(given->words[0]); !path.empty())
      given->words[0] = path;
  absl::StatusOr<Surroundings> around = surroundings();
  if (!around.ok()) return complain(std::string(around.status().message()));
  auto tasks = tasks_of(*given, *around);
  if (!tasks.ok()) return complain(std::string(tasks.status().message())), kUsage;
  if (given->has("multi-prog")) {
    const auto file = read_text_file(given->words[0]);
    if (!file.ok()) return complain(std::string(file.status().message()));
    auto command = programs_by_rank(*file, {given->words.begin() + 1, given->words.end()});
    if (!command.ok()) return complain(std::string(command.status().message()));
    JobBody body = *tasks->step.body;
    body.args = *std::move(command);
    tasks->step.body = std::make_shared<const JobBody>(std::move(body));
  }
  *part = {part->group, *std::move(given), *std::move(around), *std::move(tasks)};
  return 0;
}

// The same for a part that has only its typed options. It gets the variables of its own group. No
// other thread runs yet, so the environment can be exchanged.
int read_srun_part_in_group(SrunPart* part) {
  absl::StatusOr<Surroundings> around = surroundings();
  if (!around.ok()) return complain(std::string(around.status().message()));
  std::vector<std::string> inherited = std::move(around->environment);
  std::vector<std::string> env = hetjob::environment_of_part(inherited, part->group);
  std::vector<char*> entries = argv_of(&env);
  char** const original = std::exchange(::environ, entries.data());
  const int warns = std::exchange(::opterr, 0);  // the warnings about variables have been printed
  auto given = parse_variables(srun());
  ::opterr = warns;
  if (given.ok()) given->add(part->given);
  const int code =
      given.ok() ? read_srun_part(*given, part) : complain_of_usage(srun(), given.status());
  ::environ = original;
  part->inherited = std::move(inherited);
  return code;
}

// The group that --jobid names, as "17+1" or by the ID of a part of this process's job; or "".
std::string group_of_job_id(const std::string& id) {
  if (const size_t plus = id.find('+'); plus != std::string::npos) return id.substr(plus + 1);
  for (size_t group = 1; group < fit::kMaxParts; ++group) {
    const char* const own = std::getenv(hetjob::names_for_part("SLURM_JOB_ID", group)[0].c_str());
    if (own == nullptr) break;
    if (id == own) return absl::StrCat(group);
  }
  return "";
}

// Returns 0, or the exit code after an error.
int read_srun_parts(const Given& typed, std::vector<SrunPart>* parts) {
  auto pieces = parse_step_parts(srun(), typed);
  if (!pieces.ok()) return complain_of_usage(srun(), pieces.status());
  Given& first = pieces->front();
  const std::string group = group_of_job_id(typed.text("jobid"));
  if (pieces->size() == 1 && !first.has("het-group")) {
    if (group.empty() && std::getenv("SLURM_HET_SIZE") == nullptr)
      return read_srun_part(typed, &parts->emplace_back());
    if (!group.empty()) first.add("het-group", group);
  }
  std::vector<std::string> warnings;
  auto all = parts_by_group(*pieces, &warnings);
  if (!all.ok()) return complain_of_usage(srun(), all.status());
  for (const std::string& warning : warnings) cli::complain("Warning: " + warning);
  *parts = *std::move(all);
  for (SrunPart& part : *parts)
    if (const int code = read_srun_part_in_group(&part); code != 0) return code;
  return 0;
}

// Adds what the variables of a Slurm job would say, inside a job that has none. A script of sbatch
// unsets SLURM_JOB_ID so that srun makes a new job.
absl::StatusOr<Given> with_native_job(const Given& typed) {
  const char* const variable = std::getenv("XCE_JOB_ID");
  JobId id = 0;
  if (typed.has("jobid") || variable == nullptr || !absl::SimpleAtoi(variable, &id)) return typed;
  ASSIGN_OR_RETURN(const auto session, connect(kPatientMs));
  ASSIGN_OR_RETURN(const Job job, cli::read_job(*session, id));
  if (job.spec.options->slurm) return typed;
  Given given;
  if (const uint32_t tasks = job.spec.options->tasks; tasks != 0 && !typed.has("ntasks"))
    given.add("ntasks", absl::StrCat(tasks));
  given = after_inherited(std::move(given), typed);
  given.add("jobid", variable);
  return given;
}

// The options of the job that srun makes for its parts, which are named after their programs.
Given options_of_own_job(const std::vector<SrunPart>& parts) {
  if (parts.size() == 1) return parts.front().given;
  std::vector<Given> all;
  for (const SrunPart& part : parts)
    all.emplace_back(part.given).add("job-name", part.tasks.step.name);
  return Given::of_parts(all);
}

int run(const Given& options) {
  if (options.text("mpi") == "list")
    return cli::print("MPI plugin types are...\n\tnone\n\tpmi2\n\tpmix\n"), 0;
  const absl::StatusOr<Given> in_job = with_native_job(options);
  if (!in_job.ok()) return complain(std::string(in_job.status().message()));
  const Given& typed = *in_job;
  std::vector<SrunPart> parts;
  if (const int code = read_srun_parts(typed, &parts); code != 0) return code;
  const Given given = options_of_own_job(parts);
  if (given.has("jobid") && !given.has("test-only")) return run_inside(std::move(parts));
  if (given.has("het-group"))
    return complain("--het-group works only inside a heterogeneous job"), kUsage;
  return submit_with(given, {parts.front().tasks.step.name, "", {}, "", true},
                     "Unable to allocate resources",
                     [&](cli::Session& session, JobSpec job) -> absl::StatusOr<int> {
                       if (given.has("test-only")) return tell_start(session, std::move(job));
                       ASSIGN_OR_RETURN(const auto allocation,
                                        allocate(session, std::move(job), given));
                       for (SrunPart& part : parts) part.tasks.allocation = allocation.get();
                       RETURN_IF_ERROR(add_cluster_to_parts(session, &parts));
                       const int code = run_in(session, allocation->job(), parts);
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
