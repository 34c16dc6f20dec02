#include "slurm/submit/options.h"

#include "absl/types/span.h"
#include "slurm/submit/container.h"

namespace xce::slurm {
namespace {

constexpr Effect kHarmless = Effect::kHarmless;
constexpr Effect kRefused = Effect::kRefused;
constexpr Effect kHonoured = Effect::kHonoured;
constexpr Effect kWarned = Effect::kWarned;
constexpr Effect kOnlySome = Effect::kOnlySome;
constexpr Effect kSpelling = Effect::kSpelling;
constexpr int kBatch = 1, kRun = 2, kAlloc = 4, kAll = 7;

struct Row {
  int commands;
  Option option;
  const char* srun_variable = nullptr;  // unless it is the same
};

// Everything that Slurm accepts up to release 25.11.
constexpr Option::Value kNo = Option::kNo, kNeeded = Option::kNeeded, kMay = Option::kMay;
constexpr Row kIdentityRows[] = {
    {kAll, {"account", 'A', kNeeded, kHonoured, "ACCOUNT", "account to charge"}},
    {kAll, {"comment", 0, kNeeded, kHonoured, "", "comment to store with the job"}},
    {kAll, {"job-name", 'J', kNeeded, kHonoured, "JOB_NAME", "name of the job"}},
    {kAll, {"wckey", 0, kNeeded, kHarmless, "", "workload keys are not recorded"}},
    {kAll,
     {"mcs-label", 0, kNeeded, kRefused, "",
      "there are no security labels; use --exclusive to keep other jobs away"}},
    {kAll, {"extra", 0, kNeeded, kRefused, "", "use --comment"}},
    {kAll, {"uid", 0, kNeeded, kRefused, "", "run the command as that user: sudo -u USER ..."}},
    {kAll, {"gid", 0, kNeeded, kRefused, "", "run the command in that group: sg GROUP ..."}},
};

constexpr Row kHostRows[] = {
    {kAll,
     {"partition", 'p', kNeeded, kHonoured, "PARTITION",
      "queue; from a list, the first that accepts the job"}},
    {kAll, {"qos", 'q', kNeeded, kHonoured, "QOS", "quality of service"}},
    {kAll, {"reservation", 0, kNeeded, kHonoured, "RESERVATION", "run in this reservation"}},
    {kAll,
     {"clusters", 'M', kNeeded, kHonoured, "CLUSTERS",
      "there is one cluster; --parsable prints the name that is given"}},
    {kAll, {"cluster-constraint", 0, kNeeded, kHarmless, "", "there is one cluster"}},
    {kAll, {"cluster", 0, kNeeded, kSpelling, "", "clusters"}},
    {kAll,
     {"constraint", 'C', kNeeded, kHonoured, "CONSTRAINT", "required host features: intel&ib"}},
    {kAll,
     {"prefer", 0, kNeeded, kHonoured, "",
      "features to use instead of --constraint if such hosts are free"}},
    {kBatch, {"batch", 0, kNeeded, kRefused, "BATCH", "request the feature with --constraint"}},
    {kAll,
     {"nodelist", 'w', kNeeded, kHonoured, "",
      "hosts that the job must include: n[1-3] or a file"}},
    {kAll,
     {"nodefile", 'F', kNeeded, kHonoured, "", "file with the hosts that the job must include"}},
    {kAll, {"exclude", 'x', kNeeded, kHonoured, "", "hosts to avoid: n[1-3] or a file"}},
    {kRun,
     {"relative", 'r', kNeeded, kHonoured, "", "start at this host of the job, counting from 0"}},
    {kAll, {"contiguous", 0, kNo, kHonoured, "", "hosts with consecutive numbers"}},
    {kAll, {"segment", 0, kNeeded, kRefused, "", "there is no topology; use --constraint"}},
    {kAll, {"spread-segments", 0, kNo, kRefused, "", "there is no topology; use --constraint"}},
    {kAll,
     {"consolidate-segments", 0, kNo, kRefused, "", "there is no topology; use --constraint"}},
    {kAll, {"resources", 0, kNeeded, kRefused, "", "use --licenses"}},
    {kAll,
     {"switches", 0, kNeeded, kRefused, "REQ_SWITCH",
      "select the hosts of one switch with --constraint or --nodelist"}},
    {kAll,
     {"spread-job", 0, kNo, kHonoured, "SPREAD_JOB",
      "spread the tasks over as many hosts as possible"}},
    {kAll,
     {"use-min-nodes", 0, kNo, kHonoured, "USE_MIN_NODES",
      "use as few hosts of a --nodes range as possible"}},
    {kAll, {"tmp", 0, kNeeded, kHonoured, "", "minimum size of /tmp on each host"}},
    {kAll, {"reboot", 0, kNo, kRefused, "", "ask an administrator"}},
    {kAll, {"delay-boot", 0, kNeeded, kHarmless, "", "hosts are never started for a job"}},
    {kBatch | kAlloc,
     {"wait-all-nodes", 0, kNeeded, kHarmless, "", "all hosts are up when a job starts"}},
    {kRun,
     {"het-group", 0, kNeeded, kRefused, "",
      "heterogeneous jobs are not supported; submit one job per part"}},
};

constexpr Row kSizeRows[] = {
    {kAll, {"nodes", 'N', kNeeded, kHonoured, "", "number of hosts: 2, or 2-4"}, "JOB_NUM_NODES"},
    {kAll, {"ntasks", 'n', kNeeded, kHonoured, "", "number of tasks"}, "NTASKS"},
    {kAll, {"tasks-per-node", 0, kNeeded, kSpelling, "", "ntasks-per-node"}},
    {kAll,
     {"ntasks-per-node", 0, kNeeded, kHonoured, "", "number of tasks per host"},
     "NTASKS_PER_NODE"},
    {kAll, {"ntasks-per-core", 0, kNeeded, kHonoured, "", "1: each task gets whole cores"}},
    {kAll, {"ntasks-per-socket", 0, kNeeded, kHonoured, "", "maximum number of tasks per socket"}},
    {kAll,
     {"ntasks-per-gpu", 0, kNeeded, kHonoured, "", "number of tasks per GPU"},
     "NTASKS_PER_GPU"},
    {kAll, {"ntasks-per-tres", 0, kNeeded, kSpelling, "", "ntasks-per-gpu"}},
    {kAll, {"tres-per-task", 0, kNeeded, kHonoured, "", "resources per task: cpu=4,gres/gpu=1"}},
    {kAll, {"cpus-per-task", 'c', kNeeded, kHonoured, "", "number of CPUs per task"}},
    {kAll, {"mincpus", 0, kNeeded, kHonoured, "", "minimum number of CPUs per host"}},
    {kAll,
     {"mem", 0, kNeeded, kHonoured, "MEM_PER_NODE",
      "memory per host: 512 (MiB), 4G, or 0 for all"}},
    {kAll, {"mem-per-cpu", 0, kNeeded, kHonoured, "MEM_PER_CPU", "memory per CPU"}},
    {kAll, {"mem-per-gpu", 0, kNeeded, kHonoured, "MEM_PER_GPU", "memory per GPU"}},
    {kAll,
     {"gres", 0, kNeeded, kHonoured, "GRES", "generic resources per host: gpu:2, gpu:h100:2"}},
    {kAll, {"gpus", 'G', kNeeded, kHonoured, "GPUS", "total number of GPUs"}},
    {kAll, {"gpus-per-node", 0, kNeeded, kHonoured, "GPUS_PER_NODE", "number of GPUs per host"}},
    {kAll, {"gpus-per-task", 0, kNeeded, kHonoured, "GPUS_PER_TASK", "number of GPUs per task"}},
    {kAll, {"gpus-per-socket", 0, kNeeded, kRefused, "", "use --gpus-per-node"}},
    {kAll, {"cpus-per-gpu", 0, kNeeded, kHonoured, "CPUS_PER_GPU", "number of CPUs per GPU"}},
    {kAll, {"licenses", 'L', kNeeded, kHonoured, "", "licenses to reserve: matlab:2"}},
    {kAll, {"exclusive", 0, kMay, kHonoured, "EXCLUSIVE", "do not share hosts with other jobs"}},
    {kAll,
     {"oversubscribe", 's', kNo, kHonoured, "", "override --exclusive; jobs never share a CPU"}},
    {kAll,
     {"overcommit", 'O', kNo, kHonoured, "OVERCOMMIT", "allocate CPUs for only one task per host"}},
    {kAll,
     {"core-spec", 'S', kNeeded, kOnlySome, "CORE_SPEC", "request fewer CPUs than the hosts have",
      "0"}},
    {kAll,
     {"thread-spec", 0, kNeeded, kOnlySome, "THREAD_SPEC",
      "request fewer CPUs than the hosts have", "0"}},
    {kAll,
     {"extra-node-info", 'B', kNeeded, kHonoured, "",
      "minimum SOCKETS[:CORES[:THREADS]] per host"}},
    {kAll, {"sockets-per-node", 0, kNeeded, kHonoured, "", "minimum number of sockets per host"}},
    {kAll, {"cores-per-socket", 0, kNeeded, kHonoured, "", "minimum number of cores per socket"}},
    {kAll,
     {"threads-per-core", 0, kNeeded, kHonoured, "THREADS_PER_CORE",
      "number of threads to use per core"}},
};

constexpr Row kBindingRows[] = {
    {kAll, {"hint", 0, kNeeded, kHonoured, "HINT", "nomultithread: use one thread of each core"}},
    {kAll,
     {"distribution", 'm', kNeeded, kHonoured, "DISTRIBUTION",
      "order of ranks: block, cyclic, plane=N or arbitrary"}},
    {kRun,
     {"cpu-bind", 0, kNeeded, kHonoured, "CPU_BIND", "none, cores, map_cpu:LIST or mask_cpu:LIST"}},
    {kRun, {"cpu_bind", 0, kNeeded, kSpelling, "", "cpu-bind"}},
    {kAll, {"mem-bind", 0, kNeeded, kHonoured, "", "none or local; Linux prefers local memory"}},
    {kRun, {"accel-bind", 0, kNeeded, kRefused, "", "use --gpu-bind"}},
    {kAll,
     {"gpu-bind", 0, kNeeded, kHonoured, "GPU_BIND",
      "none, per_task:N, single:N, map_gpu:LIST or mask_gpu:LIST"}},
    {kAll, {"tres-bind", 0, kNeeded, kHonoured, "", "gres/gpu: followed by a value of --gpu-bind"}},
    {kAll,
     {"gpu-freq", 0, kNeeded, kOnlySome, "", "remove the option; XCE never slows a GPU down",
      "high,memory=high,verbose"}},
    {kAll,
     {"gres-flags", 0, kNeeded, kOnlySome, "",
      "remove the option; XCE treats all CPUs as equally close to a GPU",
      "disable-binding,enforce-binding,allow-task-sharing,multiple-tasks-per-sharing"}},
    {kAll,
     {"cpu-freq", 0, kNeeded, kOnlySome, "", "remove the option; XCE never slows a CPU down",
      "high,performance,ondemand,schedutil"}},
    {kAll,
     {"power", 0, kNeeded, kRefused, "POWER", "remove the option; XCE does not manage power"}},
    {kAll,
     {"network", 0, kNeeded, kRefused, "",
      "remove the option; XCE does not configure the network"}},
    {kAll,
     {"profile", 0, kNeeded, kWarned, "", "no profile is recorded; sacct shows what a job used",
      "none"}},
    {kAll, {"acctg-freq", 0, kNeeded, kHarmless, "", "usage is always recorded"}},
    {kBatch | kRun,
     {"propagate", 0, kMay, kHonoured, "", "resource limits to pass on: ALL, NONE or STACK,CORE"}},
    {kAll, {"container", 0, kNeeded, kRefused, "", "use --container-image"}},
    {kAll, {"bb", 0, kNeeded, kRefused, "", "copy the files in the script"}},
    {kBatch,
     {"bbf", 0, kNeeded, kHonoured, "",
      "insert this file after the script's first line; #BB and #DW lines are refused"}},
    {kRun | kAlloc, {"bbf", 0, kNeeded, kRefused, "", "copy the files in the script"}},
    {kAll, {"container-id", 0, kNeeded, kRefused, "", "remove the option"}},
    {kAll, {"oom-kill-step", 0, kMay, kHarmless, "", "running out of memory always ends the job"}},
    {kBatch | kAlloc, {"stepmgr", 0, kNo, kHarmless, "", "the controllers manage all steps"}},
};

constexpr Row kTimeRows[] = {
    {kAll,
     {"time", 't', kNeeded, kHonoured, "TIMELIMIT", "time limit: 90 (minutes), 1:30:00, 2-0"}},
    {kAll,
     {"time-min", 0, kNeeded, kHonoured, "",
      "lowest time limit to accept in order to meet --deadline"}},
    {kAll,
     {"begin", 'b', kNeeded, kHonoured, "", "earliest start: 16:00, now+1hour, 2027-01-20T12:34"}},
    {kAll,
     {"deadline", 0, kNeeded, kHonoured, "", "cancel the job if it cannot finish by this time"}},
    {kAll,
     {"dependency", 'd', kNeeded, kHonoured, "", "wait for other jobs: afterok:17:18"},
     "DEPENDENCY"},
    {kBatch,
     {"kill-on-invalid-dep", 0, kNeeded, kHonoured, "",
      "yes: cancel the job if its dependency fails"}},
    {kAll, {"hold", 'H', kNo, kHonoured, "", "do not start until the job is released"}},
    {kAll,
     {"priority", 0, kNeeded, kHonoured, "", "for administrators: a higher value starts earlier"}},
    {kAll, {"nice", 0, kMay, kHonoured, "", "start after your other jobs"}},
    {kRun | kAlloc,
     {"immediate", 'I', kMay, kHonoured, "IMMEDIATE",
      "give up if resources are not available within this many seconds"}},
    {kAll,
     {"signal", 0, kNeeded, kHonoured, "SIGNAL",
      "signal before the time limit: USR1@60, or B:USR1@60 for the script"}},
    {kBatch, {"array", 'a', kNeeded, kHonoured, "ARRAY_INX", "submit one task per index: 0-99%4"}},
    {kBatch,
     {"requeue", 0, kMay, kHonoured, "REQUEUE",
      "restart the job if a host is lost; =expedite: within seconds"}},
    {kBatch, {"no-requeue", 0, kNo, kHonoured, "NO_REQUEUE", "never restart the job"}},
    {kBatch | kAlloc,
     {"no-kill", 'k', kMay, kHonoured, "NO_KILL",
      "keep running when a host other than the first is lost"}},
    {kBatch, {"retries", 0, kNeeded, kHonoured, "", "XCE only: restarts after a failure"}},
    {kBatch, {"retry-on", 0, kNeeded, kHonoured, "", "XCE only: exit codes to retry: 75,137"}},
    {kBatch,
     {"retry-delay", 0, kNeeded, kHonoured, "", "XCE only: seconds before the first retry"}},
    {kBatch,
     {"retry-memory", 0, kNeeded, kHonoured, "",
      "XCE only: percent of memory to add after running out"}},
    {kBatch, {"grace", 0, kNeeded, kHonoured, "", "XCE only: seconds from SIGTERM to SIGKILL"}},
    {kBatch,
     {"progress-timeout", 0, kNeeded, kHonoured, "",
      "XCE only: restart it after this many seconds without progress"}},
    {kRun,
     {"no-kill", 'k', kMay, kHonoured, "NO_KILL",
      "keep the other tasks running when a host is lost"}},
};

constexpr Row kFileRows[] = {
    {kBatch, {"wrap", 0, kNeeded, kHonoured, "", "run this command with sh instead of a script"}},
    {kAll, {"chdir", 'D', kNeeded, kHonoured, "", "working directory"}, "REMOTE_CWD"},
    {kBatch | kRun,
     {"input", 'i', kNeeded, kHonoured, "INPUT",
      "standard input; srun: all, none, a rank or a file"},
     "STDINMODE"},
    {kBatch | kRun,
     {"output", 'o', kNeeded, kHonoured, "OUTPUT",
      "standard output: %j job, %A array, %a index, %x name"},
     "STDOUTMODE"},
    {kBatch | kRun,
     {"error", 'e', kNeeded, kHonoured, "ERROR", "standard error; by default the same as --output"},
     "STDERRMODE"},
    {kBatch | kRun, {"open-mode", 0, kNeeded, kHonoured, "OPEN_MODE", "append or truncate"}},
    {kBatch | kRun,
     {"export", 0, kNeeded, kHonoured, "EXPORT",
      "variables to pass on: ALL, NONE, or a list of NAME and NAME=VALUE"},
     "EXPORT_ENV"},
    {kBatch,
     {"export-file", 0, kNeeded, kHonoured, "",
      "file of NAME=VALUE entries, separated by null bytes"}},
    {kBatch | kAlloc,
     {"get-user-env", 0, kMay, kHonoured, "GET_USER_ENV",
      "add the variables of your login shell on the host"}},
    {kBatch, {"ignore-pbs", 0, kNo, kHonoured, "IGNORE_PBS", "skip #PBS and #BSUB lines"}},
    {kAll,
     {"mail-type", 0, kNeeded, kHonoured, "", "END, FAIL or ALL: send one mail when the job ends"}},
    {kAll, {"mail-user", 0, kNeeded, kHonoured, "", "recipient of the mail; by default you"}},
};

constexpr Row kCommandRows[] = {
    {kBatch, {"parsable", 0, kNo, kHonoured, "", "print only the job ID"}},
    {kBatch,
     {"wait", 'W', kNo, kHonoured, "WAIT", "wait for the job to end, and exit with its exit code"}},
    {kBatch | kRun,
     {"test-only", 0, kNo, kHonoured, "", "print the expected start time without submitting"}},
    {kAll, {"quiet", 'Q', kNo, kHonoured, "", "print only errors"}},
    {kAll,
     {"verbose", 'v', kNo, kHonoured, "DEBUG",
      "print the options and where tasks start; twice: also the request"}},
};

constexpr Row kStepRows[] = {
    {kRun, {"jobid", 0, kNeeded, kHonoured, "JOB_ID", "run inside this job"}},
    {kRun, {"exact", 0, kNo, kHonoured, "EXACT", "use only the requested CPUs"}},
    {kRun, {"whole", 0, kNo, kHonoured, "WHOLE", "use all of the job's CPUs on the step's hosts"}},
    {kRun, {"interactive", 0, kNo, kSpelling, "", "overlap"}},
    {kRun, {"external-launcher", 0, kNo, kSpelling, "", "overlap"}},
    {kRun, {"wait-for-children", 0, kNo, kRefused, "", "end the command with wait"}},
    {kRun, {"overlap", 0, kNo, kHonoured, "OVERLAP", "share CPUs with other steps"}},
    {kRun,
     {"label", 'l', kNo, kHonoured, "LABELIO", "prefix each line of output with the task's rank"}},
    {kRun, {"pty", 0, kNo, kHonoured, "", "run task 0 in a terminal"}},
    {kRun,
     {"unbuffered", 'u', kNo, kHarmless, "",
      "srun never buffers output; a task may still buffer its own"}},
    {kRun,
     {"kill-on-bad-exit", 'K', kMay, kHonoured, "KILL_BAD_EXIT", "stop all tasks when one fails"}},
    {kRun,
     {"wait", 'W', kNeeded, kHonoured, "WAIT",
      "kill the other tasks this many seconds after the first one exits"}},
    {kRun, {"mpi", 0, kNeeded, kHonoured, "MPI_TYPE", "none, pmi2 or pmix"}},
    {kRun, {"multi-prog", 0, kNo, kHonoured, "", "read the program of each rank from a file"}},
    {kRun, {"prolog", 0, kNeeded, kHonoured, "PROLOG", "program to run locally before the step"}},
    {kRun, {"epilog", 0, kNeeded, kHonoured, "EPILOG", "program to run locally after the step"}},
    {kRun,
     {"task-prolog", 0, kNeeded, kHonoured, "TASK_PROLOG", "program to run before each task"}},
    {kRun,
     {"task-epilog", 0, kNeeded, kHonoured, "TASK_EPILOG",
      "program to run after each task, for at most 5 seconds"}},
    {kRun,
     {"bcast", 0, kMay, kHonoured, "",
      "copy the program to each host first, to this path if one is given"}},
    {kRun, {"bcast-exclude", 0, kNeeded, kHarmless, "", "no libraries are copied"}},
    {kRun, {"send-libs", 0, kMay, kRefused, "", "copy each library with sbcast"}},
    {kRun, {"compress", 0, kMay, kHarmless, "", "the program is copied uncompressed"}},
    {kRun,
     {"preserve-env", 'E', kNo, kHonoured, "", "keep the job's SLURM_NTASKS and SLURM_NNODES"}},
    {kRun,
     {"disable-status", 'X', kNo, kHonoured, "DISABLE_STATUS",
      "send Ctrl-C straight to the tasks"}},
    {kRun, {"quit-on-interrupt", 0, kNo, kHonoured, "", "stop the step at the first Ctrl-C"}},
    {kRun, {"msg-timeout", 0, kNeeded, kHarmless, "", "srun waits indefinitely for the cluster"}},
    {kRun, {"threads", 'T', kNeeded, kHarmless, "", "srun does not start tasks from threads"}},
    {kAll,
     {"resv-ports", 0, kMay, kOnlySome, "", "remove the option; MPI chooses its own ports", "0"}},
    {kRun, {"slurmd-debug", 0, kNeeded, kHarmless, "", "launch errors are always printed"}},
    {kRun, {"no-allocate", 'Z', kNo, kRefused, "", "remove the option; tasks always run in a job"}},
    {kRun, {"debugger-test", 0, kNo, kRefused, "", "remove the option"}},
    {kRun, {"alloc-nodelist", 0, kNeeded, kRefused, "", "use --nodelist"}},
};

constexpr Row kAllocationRows[] = {
    {kAlloc,
     {"no-shell", 0, kNo, kHonoured, "", "return immediately, and keep the hosts until scancel"}},
    {kAlloc,
     {"kill-command", 'K', kMay, kHonoured, "KILL_CMD",
      "signal for the command when the job ends"}},
    {kAlloc, {"bell", 0, kNo, kHarmless, "", "salloc prints a line when the job starts"}},
    {kAlloc, {"no-bell", 0, kNo, kHarmless, "", "salloc never rings the bell"}},
    {kRun | kAlloc, {"x11", 0, kMay, kRefused, "", "use ssh -X HOST in the job"}},
};

struct Section {
  const char* heading;
  absl::Span<const Row> rows;
};
constexpr Section kSections[] = {
    {"Job options", kIdentityRows},          {"Constraint options", kHostRows},
    {"Consumable resources", kSizeRows},     {"Binding and tuning options", kBindingRows},
    {"Scheduling options", kTimeRows},       {"Program, file and mail options", kFileRows},
    {"Command options", kCommandRows},       {"Parallel run options", kStepRows},
    {"Allocation options", kAllocationRows},
};

std::vector<Option> options_of(int command) {
  std::vector<Option> out;
  for (const Section& section : kSections) {
    for (const Row& row : section.rows) {
      if ((row.commands & command) == 0) continue;
      out.push_back(row.option);
      out.back().heading = section.heading;
      if (command == kRun && row.srun_variable != nullptr) out.back().variable = row.srun_variable;
    }
  }
  for (const Option& option : container_options()) {
    out.push_back(option);
    out.back().heading = "Container options";
  }
  return out;
}

}  // namespace

std::vector<Option> sbatch_options() { return options_of(kBatch); }
std::vector<Option> srun_options() { return options_of(kRun); }
std::vector<Option> salloc_options() { return options_of(kAlloc); }

std::vector<Option> scancel_options() {
  return {
      {"account", 'A', kNeeded, kHonoured, "ACCOUNT", "only jobs of this account"},
      {"batch", 'b', kNo, kHonoured, "BATCH", "signal only the batch script"},
      {"clusters", 'M', kNeeded, kHarmless, "", "there is one cluster"},
      {"ctld", 0, kNo, kHarmless, "", "the controllers always send the signal"},
      {"full", 'f', kNo, kHonoured, "FULL", "signal the batch script and its steps"},
      {"hurry", 'H', kNo, kHarmless, "", "there are no burst buffers"},
      {"interactive", 'i', kNo, kHonoured, "INTERACTIVE", "ask before each job"},
      {"jobname", 0, kNeeded, kHonoured, "", "same as --name"},
      {"name", 'n', kNeeded, kHonoured, "NAME", "only jobs with this name"},
      {"me", 0, kNo, kHonoured, "", "only your jobs"},
      {"nodelist", 'w', kNeeded, kHonoured, "", "only jobs on these hosts"},
      {"partition", 'p', kNeeded, kHonoured, "PARTITION", "only jobs in this queue"},
      {"qos", 'q', kNeeded, kHonoured, "QOS", "only jobs with this QOS"},
      {"quiet", 'Q', kNo, kHonoured, "", "do not report jobs that have already ended"},
      {"reservation", 'R', kNeeded, kHonoured, "", "only jobs in this reservation"},
      {"sibling", 0, kNeeded, kRefused, "", "there is one cluster"},
      {"signal", 's', kNeeded, kHonoured, "", "send this signal instead of cancelling"},
      {"state", 't', kNeeded, kHonoured, "STATE",
       "only jobs in this state: PENDING, RUNNING or SUSPENDED"},
      {"user", 'u', kNeeded, kHonoured, "USER", "only jobs of this user"},
      {"verbose", 'v', kNo, kHonoured, "VERBOSE", "print each action"},
      {"wckey", 0, kNeeded, kRefused, "WCKEY", "select the jobs with --name or --account"},
  };
}

}  // namespace xce::slurm
