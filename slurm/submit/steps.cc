#include "slurm/submit/steps.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "common/base/status_macros.h"
#include "model/fit/parts.h"
#include "model/types/host_names.h"
#include "slurm/cluster_name.h"
#include "slurm/display/rows.h"
#include "submission/layout/job_variables.h"
#include "submission/layout/step_layout.h"
#include "submission/slurm/container.h"
#include "submission/slurm/environment.h"
#include "submission/slurm/file_names.h"
#include "submission/slurm/inherited_cpus.h"
#include "submission/slurm/sizes.h"
#include "submission/slurm/words.h"

namespace xce::slurm {
namespace {

// What follows is read as files, unless it says otherwise: "all", "none", a rank.
std::string file_of(const std::string& text) {
  return text == "all" ? "" : text == "none" ? "/dev/null" : script_pattern(text);
}

void read_input(const std::string& text, cli::TaskRun* run) {
  if (text == "none") {
    run->input = cli::TaskRun::kNone;
  } else if (absl::SimpleAtoi(text, &run->input_rank)) {
    run->input = cli::TaskRun::kOne;
  } else {
    run->in = file_of(text);
  }
}

// A number instead of a file selects the task whose output is shown.
void read_output(const std::string& text, std::string* file, std::optional<uint32_t>* rank) {
  if (uint32_t number = 0; read_number(text, &number, 0))
    *rank = number;
  else
    *file = file_of(text);
}

// The options of xce_step that do not depend on the layout.
absl::Status read_step_options(const Given& given, const Surroundings& around, cli::TaskRun* run) {
  ASSIGN_OR_RETURN(std::string limits, select_limits(given, around.limits));
  ASSIGN_OR_RETURN(const std::string cpus, cpu_binding_of(given));
  RETURN_IF_ERROR(gpu_binding_of(given).status());
  run->bind = cpus != "none";
  if (!given.has("propagate")) {  // see move_tight_limits_to_tasks
    JobOptions inherited = run->step.options;
    inherited.resource_limits = std::exchange(limits, "");
    run->step.options = std::move(inherited);
  }
  const std::pair<const char*, std::string> options[] = {{"--limits=", limits},
                                                         {"--cpu-bind=", run->bind ? cpus : ""},
                                                         {"--prolog=", given.text("task-prolog")},
                                                         {"--epilog=", given.text("task-epilog")}};
  for (const auto& [option, value] : options)
    if (!value.empty() && value != "none") run->step_options.push_back(option + value);
  if (given.has("preserve-env")) run->step_options.emplace_back("--keep-sizes");
  return absl::OkStatus();
}

// The limit may have changed since the job started. Until the controllers have the report of that
// start, inherited values are more exact than the time of placement.
void add_job_times(const Job& job, std::vector<std::string>* env) {
  constexpr uint32_t kYearS = 365 * 86400;  // Slurm's end of a job without a limit
  const bool started = job.start_ms != 0;
  const int64_t start_s = (started ? job.start_ms : job.placed_ms) / 1000;
  if (start_s == 0) return;
  const int64_t end_s = start_s + (limit_s(job) == 0 ? kYearS : limit_s(job));
  put_variable(absl::StrCat("SLURM_JOB_START_TIME=", start_s), env, started);
  put_variable(absl::StrCat("SLURM_JOB_END_TIME=", end_s), env, started);
}

// What describes the job in a task's environment, beyond what the worker sets.
void add_job_variables(const Job& job, const Surroundings& around, bool own_job,
                       std::vector<std::string>* env) {
  std::vector<uint32_t> cpus;
  for (const Alloc& alloc : job.allocs) cpus.push_back(alloc.cpus);
  put_variable("SLURM_JOB_CPUS_PER_NODE=" + fold(cpus), env);
  for (const std::string& entry :
       {"SLURM_JOB_NAME=" + job.spec.name, "SLURM_SUBMIT_DIR=" + around.dir,
        "SLURM_SUBMIT_HOST=" + around.host, absl::StrCat("SLURM_CLUSTER_NAME=", cluster_name())})
    put_variable(entry, env, own_job);
  if (!job.spec.options->reservation.empty())
    put_variable("SLURM_JOB_RESERVATION=" + job.spec.options->reservation, env);
  if (job.spec.options->segment != 0)
    put_variable(absl::StrCat("SLURM_JOB_SEGMENT_SIZE=", job.spec.options->segment), env);
}

// The variables that repeat srun's options for GPUs and memory, as in Slurm 24.11.
void add_option_variables(const Given& given, const layout::Request& request, bool own_job,
                          std::vector<std::string>* env) {
  constexpr std::pair<const char*, const char*> kAsGiven[] = {
      {"gpus", "SLURM_GPUS="},
      {"gpus-per-node", "SLURM_GPUS_PER_NODE="},
      {"cpus-per-gpu", "SLURM_CPUS_PER_GPU="}};
  for (const auto& [option, name] : kAsGiven)
    if (given.has(option)) put_variable(name + given.text(option), env);
  if (!own_job || request.memory_mb == 0) return;
  constexpr const char* kUnits[] = {"", "NODE", "CPU", "GPU"};
  put_variable(absl::StrCat("SLURM_MEM_PER_", kUnits[request.memory], "=", request.memory_mb), env);
}

// Without a number of tasks, srun starts as many as its CPUs allow. But the CPUs that a queue or a
// submit filter has added to each task are not room for further tasks.
void take_added_cpus(const JobSpec& granted, layout::Request* request) {
  const uint32_t cpus = granted.cpus / request->threads_per_cpu;
  if (request->tasks != 0 || request->tasks_per_node != 0) return;
  if (request->cpus_per_task == 0 || cpus <= request->cpus_per_task) return;
  request->cpus_per_task = cpus;
  const uint32_t per_thread_mb = granted.options->memory_per_cpu_mb;
  if (request->memory == layout::Request::kPerCpu && per_thread_mb != 0)
    request->memory_mb = per_thread_mb * request->threads_per_cpu;
}

// How many GPUs each task has for itself; 0 if tasks share them or are bound in another way.
uint32_t own_gpus_per_task(const layout::StepLayout& placed) {
  const Step& step = placed.step;
  absl::string_view text = placed.gpu_binding;
  uint32_t count = 0;
  if (!placed.order.empty() || !absl::ConsumePrefix(&text, "per_task:") ||
      !absl::SimpleAtoi(text, &count) || step.gpus.size() != step.tasks.size())
    return 0;
  for (size_t i = 0; i < step.gpus.size(); ++i)
    if (step.gpus[i] < uint64_t{step.tasks[i]} * count) return 0;
  return count;
}

// "pmi2" and "pmix_v4" are kinds of what XCE has. False: it has no such thing.
bool read_mpi(const std::string& text, std::string* to) {
  for (const char* known : {"none", "pmix", "pmi"})
    if (to->empty() && absl::StartsWith(text, known)) *to = known;
  if (text == "openmpi") *to = "none";
  return text.empty() || !to->empty();
}

}  // namespace

absl::StatusOr<cli::TaskRun> tasks_of(const Given& given, const Surroundings& around) {
  cli::TaskRun run;
  const auto wrong = [&given](const char* option) {
    return invalid_option(option, given.text(option));
  };
  RETURN_IF_ERROR(request_of(given, around.hosts).status());
  if (given.typed("exclusive") && given.typed("overlap"))
    return absl::InvalidArgumentError("--exclusive and --overlap are mutually exclusive");
  RETURN_IF_ERROR(read_step_options(given, around, &run));
  if (given.has("wait") && !read_number(given.text("wait"), &run.wait_s, 0)) return wrong("wait");
  if (given.has("immediate")) {
    const std::string seconds = given.text("immediate");
    if (!seconds.empty() && !read_number(seconds, &run.start_within_s, 0))
      return wrong("immediate");
    run.start_within_s = std::max(run.start_within_s, 1u);
  }
  run.interrupt = given.has("quit-on-interrupt") ? cli::TaskRun::kEnd
                  : given.has("disable-status")  ? cli::TaskRun::kForward
                                                 : cli::TaskRun::kReport;
  run.verbose = given.has("verbose");

  read_input(given.text("input"), &run);
  read_output(given.text("output"), &run.out, &run.out_rank);
  read_output(given.text(given.has("error") ? "error" : "output"), &run.err, &run.err_rank);
  run.create_dirs = true;
  run.append = absl::StartsWithIgnoreCase(given.text("open-mode"), "a");
  run.label = given.has("label");
  run.unbuffered = given.has("unbuffered");
  run.pty = given.has("pty");
  run.end_all_on_failure = given.has("kill-on-bad-exit") && given.text("kill-on-bad-exit") != "0";
  run.keep_on_host_loss = given.has("no-kill") && given.text("no-kill") != "off";
  const std::string mode = given.text("open-mode");
  if (!mode.empty() && !run.append && !absl::StartsWithIgnoreCase(mode, "t"))
    return wrong("open-mode");
  if (!read_mpi(given.text("mpi"), &run.mpi)) return wrong("mpi");

  if (given.has("time")) {
    ASSIGN_OR_RETURN(run.step.time_limit_s, parse_limit(given.text("time")));
  }
  run.step.work_dir = absolute(given.text("chdir"), around.dir);
  run.step.name = given.text("job-name");
  if (run.step.name.empty() && !given.words.empty())
    run.step.name = given.words[0].substr(given.words[0].rfind('/') + 1);
  run.step.body = std::make_shared<const JobBody>(JobBody{"", given.words, {}});
  JobOptions options = run.step.options;
  options.slurm = true;  // also in a job of xce submit
  RETURN_IF_ERROR(read_container(given, around.environment, around.dir, &options));
  run.step.options = std::move(options);
  return run;
}

absl::StatusOr<std::vector<std::string>> place_in(const Job& job, const Given& given,
                                                  const Surroundings& around, cli::TaskRun* run) {
  const bool own_job = run->allocation != nullptr;
  ASSIGN_OR_RETURN(layout::Request all, request_of(given, around.hosts));
  ASSIGN_OR_RETURN(const layout::Request typed, request_of(given, around.hosts, !own_job));
  all.last_step_host = around.last_step_host;
  all.free_cpus = around.free_cpus;
  if (!own_job) inherit_cpus_per_task(around.environment, typed, &all);
  if (own_job) take_added_cpus(job.spec, &all);
  ASSIGN_OR_RETURN(layout::StepLayout placed, own_job ? layout::lay_out_only_step(all, job)
                                                      : layout::lay_out_step(all, typed, job));
  ASSIGN_OR_RETURN(std::string gpus, gpu_binding_of(given));
  if (gpus.empty()) run->gpus_per_task = own_gpus_per_task(placed);
  if (gpus.empty() && run->gpus_per_task == 0) gpus = placed.gpu_binding;
  const bool closest = gpus == "closest";
  if (!gpus.empty() && gpus != "none" && !closest)
    run->step_options.push_back("--gpu-bind=" + gpus);

  std::vector<std::string> env =
      select_variables(given.text("export"), around.environment, !own_job, !given.typed("export"));
  for (const std::string& entry : around.login) put_variable(entry, &env, false);
  add_job_variables(job, around, own_job, &env);
  if (closest) put_variable("XCE_GPU_BIND=closest", &env);
  add_job_times(job, &env);
  add_option_variables(given, all, own_job, &env);
  const auto set = [&env](const char* name, uint32_t value) {
    if (value != 0) put_variable(absl::StrCat(name, "=", value), &env);
  };
  set("SLURM_CPUS_PER_TASK", all.cpus_per_task);
  if (all.cpus_per_task != 0) layout::set_cpus_in_tres(all.cpus_per_task, &env);
  set("SLURM_NTASKS_PER_NODE", placed.keeps_tasks_per_node ? all.tasks_per_node : 0);
  set("SLURM_NTASKS_PER_SOCKET", all.tasks_per_socket);
  set("SLURM_OVERCOMMIT", all.overcommit);
  set("SLURM_DIST_PLANESIZE", all.distribution.plane);
  // An srun that makes its own job gets this variable from Slurm only with parts or these options.
  const bool of_part = fit::is_view_of_part(job);
  if (!own_job || of_part || given.has("distribution") || given.has("mem") ||
      given.has("mem-per-cpu"))
    put_variable("SLURM_DISTRIBUTION=" + placed.distribution, &env);
  JobBody body = *run->step.body;
  body.env = std::move(env);
  run->step.body = std::make_shared<const JobBody>(std::move(body));

  Step& step = placed.step;
  step.job = job.id;
  step.own_environment = true;
  // Files are opened before the step starts, so their names fix the hosts.
  step.movable = step.movable && !absl::StrContains(run->out + run->err, "%N");
  for (std::string* file : {&run->in, &run->out, &run->err}) {
    // Without a name of its own, a step names its files after the job and not after its program.
    if (!own_job && !given.has("job-name")) put_job_name(job.spec.name, file);
    *file = script_pattern(*file, job.array_id != 0);
  }
  run->job = job;
  run->places = {step.hosts, step.tasks};
  run->cyclic = step.cyclic;
  run->order = placed.order;
  run->step.cpus = placed.cpus;
  run->step.umask = kUmaskGiven | around.umask;
  run->step.step = std::make_shared<const Step>(std::move(step));
  return std::move(placed.warnings);
}

absl::StatusOr<std::vector<std::string>> programs_by_rank(
    std::string_view file, const std::vector<std::string>& arguments) {
  std::string script = "r=$XCE_RANK\n";
  const std::string joined = absl::StrReplaceAll(std::string(file), {{"\\\n", ""}});
  for (std::string line :
       std::vector<std::string>(absl::StrSplit(joined, '\n', absl::SkipWhitespace()))) {
    absl::StripLeadingAsciiWhitespace(&line);
    if (line[0] == '#') continue;
    const std::vector<std::string> parts =
        absl::StrSplit(line, absl::MaxSplits(absl::ByAnyChar(" \t"), 1));
    uint32_t before = 0;  // ranks of this line
    for (const std::string& range : std::vector<std::string>(absl::StrSplit(parts[0], ','))) {
      const size_t dash = range.find('-');
      uint32_t first = 0, last = 0;
      const bool all = range == "*";
      if (parts.size() < 2 ||
          (!all && (!absl::SimpleAtoi(range.substr(0, dash), &first) ||
                    !absl::SimpleAtoi(range.substr(dash == range.npos ? 0 : dash + 1), &last) ||
                    last < first)))
        return absl::InvalidArgumentError(
            "invalid --multi-prog line (expected task ranks and a program): " + line);
      const std::string program = absl::StrReplaceAll(
          parts[1], {{"%t", "$r"}, {"%o", absl::StrCat("$((r-", first, "+", before, "))")}});
      absl::StrAppend(
          &script, all ? "" : absl::StrCat("[ $r -ge ", first, " ] && [ $r -le ", last, " ] && "),
          "exec ", program, " \"$@\"\n");
      before += last - first + 1;
    }
  }
  script += "echo \"No executable program specified for this task\" >&2\nexit 1\n";
  std::vector<std::string> command = {"sh", "-fc", script, "srun"};
  command.insert(command.end(), arguments.begin(), arguments.end());
  return command;
}

}  // namespace xce::slurm
