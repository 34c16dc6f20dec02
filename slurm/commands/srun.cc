// srun: tasks inside a job, or in one that is made for them.
#include <string.h>

#include <cstdlib>
#include <utility>

#include "absl/strings/str_cat.h"
#include "frontend/session/terminal.h"
#include "libxce/base/status_macros.h"
#include "libxce/model/host_names.h"
#include "slurm/commands.h"
#include "slurm/submit/steps.h"
#include "slurm/submit/submitting.h"

namespace xce::slurm {
namespace {

constexpr uint32_t kMostHosts = 10000;  // of a job

void tell_end(const cli::TaskEnd& end) {
  if (end.exit_code == 0 && end.words.empty()) return;
  const std::string how = !end.words.empty() ? end.words
                          : end.signal != 0 ? std::string(::strsignal(static_cast<int>(end.signal)))
                                            : absl::StrCat("Exited with exit code ", end.exit_code);
  complain(absl::StrCat(end.host, ": task ", end.rank, ": ", how));
}

// The hosts of the job that this runs in.
std::vector<std::string> hosts_here() {
  const char* const list = std::getenv("SLURM_JOB_NODELIST");
  const auto hosts = HostNames::parse(list == nullptr ? "" : list);
  return hosts.ok() ? hosts->expand(kMostHosts) : std::vector<std::string>();
}

// Runs them in that job. Gives the exit code.
int run_in(cli::Session& session, JobId job, cli::TaskRun tasks) {
  Step step = *tasks.step.step;
  step.job = job;
  tasks.step.step = std::make_shared<const Step>(std::move(step));
  const auto code = cli::run_tasks(session, tasks, tell_end);
  if (code.ok()) return *code;
  return complain(absl::StrCat("Unable to create step for job ", job, ": ",
                               std::string(code.status().message())));
}

int run_inside(const std::string& job, cli::TaskRun tasks) {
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
  return run_in(**session, id, std::move(tasks));
}

int run(const Given& typed) {
  auto given = with_files(typed);
  if (!given.ok()) return complain(std::string(given.status().message()));
  if (given->words.empty()) return complain("No command given to execute."), kUsage;
  const char* const cpus = std::getenv("SRUN_CPUS_PER_TASK");
  if (cpus != nullptr && !given->has("cpus-per-task")) given->add("cpus-per-task", cpus);
  auto tasks = tasks_of(*given, surroundings(), hosts_here());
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
  if (given->has("jobid")) return run_inside(given->text("jobid"), *std::move(tasks));
  return submit_with(*given, {tasks->step.name, "", {}, ""}, "Unable to allocate resources",
                     [&](cli::Session& session, JobSpec job) -> absl::StatusOr<int> {
                       if (given->has("test-only")) return tell_start(session, std::move(job));
                       ASSIGN_OR_RETURN(const auto allocation,
                                        allocate(session, std::move(job), *given));
                       tasks->allocation = allocation.get();
                       const int code = run_in(session, allocation->job().id, *tasks);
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
  return {"srun", std::move(options), run, "SLURM_", kUsage, true, "COMMAND [ARGUMENT...]"};
}

}  // namespace xce::slurm
