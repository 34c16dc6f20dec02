#include "worker/shepherd/start_job.h"

#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <sched.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <utility>

#include "common/base/argv.h"
#include "common/base/resource_limits.h"
#include "common/base/unique_fd.h"
#include "model/codes/worker.h"
#include "model/stream/open_mode.h"
#include "model/types/attempt_numbers.h"
#include "model/types/host_names.h"
#include "submission/sheet/output_names.h"
#include "worker/common/polled_limits.h"
#include "worker/common/process_tree.h"
#include "worker/container/container.h"
#include "worker/gpu/gpus.h"
#include "worker/gpu/imex.h"
#include "worker/shepherd/host_addresses.h"
#include "worker/shepherd/mounts.h"
#include "worker/shepherd/own_variables.h"
#include "worker/shepherd/slurm_variables.h"
#include "worker/shepherd/stop_signal.h"
#include "worker/shepherd/user_setup.h"

namespace xce::worker {
namespace {

constexpr char kDefaultPath[] = "/usr/local/bin:/usr/bin:/bin:/usr/local/sbin:/usr/sbin:/sbin";
constexpr char kOomScore[] = "/proc/self/oom_score_adj";
constexpr char kSessionProgram[] = "xce_pam_session";  // beside this program
enum Stage : int {
  kStageCgroup = -2,  // the numbers are shared with the xce_pam_session of other releases
  kStageMounts,
  kStageSession,
  kStagePam,
  kStageUser,
  kStageWorkDir,
  kStageInput,
  kStageOutput,
  kStageError,
  kStageReady,  // no error: the process asks for leave
  kStageExec,
  kStageContainer
};

struct ChildSays {
  int stage;
  int error;
  char reason[256];  // of PAM or the container
  OutputStart output_start = {};  // with kStageReady
};

int open_output(const std::string& path) {
  return open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NOCTTY, 0666);
}

JobPaths paths_of(const Job& job, const std::vector<std::string>& env) {
  const JobSpec& spec = job.spec;
  const auto file_of = [&](const std::string& pattern) {
    return output_path(job, spec.options->output_columns ? with_row_cells(pattern, env) : pattern);
  };
  JobPaths paths;
  paths.in = spec.stdin_path.empty() ? "/dev/null" : spec.stdin_path.get();
  if (paths.in.front() != '/') paths.in = spec.work_dir + "/" + paths.in;
  paths.out = file_of(spec.stdout_path);
  paths.err = spec.stderr_path.empty() ? paths.out : file_of(spec.stderr_path);
  return paths;
}

// Whether xce_step starts the job's tasks, or holds the allocation.
bool is_by_step(const ShepherdSpec& spec) {
  return spec.job.spec.options.get().launch != Launch::kProgram;
}

// Words for a failed exec of a script: the kernel says ENOENT of the script when its interpreter is
// missing.
CodedText exec_error(const ShepherdSpec& spec, const std::string& program, int error) {
  if (!spec.has_script || is_by_step(spec)) {
    if (error == ENOENT) return code::kCommandNotFound(program, spec.host);
    return code::kCommandNotExecutable(program, spec.host, std::strerror(error));
  }
  std::string first = read_small_file(program, 256);
  first = first.substr(0, first.find_first_of(std::string("\n\0", 2)));
  if (first.compare(0, 2, "#!") != 0) return code::kScriptLacksInterpreter();
  const size_t begin = first.find_first_not_of(" \t", 2);
  const std::string interpreter =
      begin == std::string::npos ? ""
                                 : first.substr(begin, first.find_first_of(" \t\r", begin) - begin);
  if (error != ENOENT)
    return code::kInterpreterNotExecutable(interpreter, spec.host, std::strerror(error));
  return first.back() == '\r' ? code::kScriptHasCrlf(interpreter, spec.host)
                              : code::kInterpreterNotFound(interpreter, spec.host);
}

// Whether an environment entry is one that the shepherd sets.
bool is_ours(const std::string& entry) {
  const std::string name = entry.substr(0, entry.find('='));
  for (const char* own : {"XCE_JOB_ID",
                          "XCE_ARRAY_ID",
                          "XCE_ARRAY_INDEX",
                          "XCE_JOB_NAME",
                          "XCE_HOST",
                          "XCE_CPUS",
                          "XCE_CLUSTER_ID",
                          "XCE_NODELIST",
                          "XCE_ATTEMPT",
                          "XCE_STEP_ID",
                          "XCE_HOST_INDEX",
                          "XCE_LOCATION",
                          "CUDA_VISIBLE_DEVICES",
                          "CUDA_DEVICE_ORDER",
                          "ROCR_VISIBLE_DEVICES",
                          "HIP_VISIBLE_DEVICES",
                          "XCE_GPU_UUIDS",
                          "XCE_GPU_PCI_ADDRESSES",
                          "XCE_STEP_TASKS",
                          "XCE_STEP_CYCLIC",
                          "XCE_CORES",
                          "XCE_CHECKPOINT",
                          "XCE_CONTAINER_DIR",
                          kImexVariable,
                          kMarkVariable}) {
    if (name == own) return true;
  }
  return false;
}

[[noreturn]] void child_fails(int socket, Stage stage, const std::string& reason = "") {
  ChildSays error{stage, errno, ""};
  reason.copy(error.reason, sizeof error.reason - 1);
  if (write(socket, &error, sizeof error) < 0) _exit(126);
  _exit(127);
}

// An attempt that its host returned has used a number, but the job has not run.
bool empties_output(const Job& job) {
  return truncates_output(job.spec.options, job.starts != 0 || !job.attempts->earlier.empty());
}

// The sizes of the output files, which are open as descriptors 1 and 2, unless they will be emptied.
OutputStart output_start_of(const Job& job) {
  struct stat out {}, err {};
  if (empties_output(job)) return {};
  if (fstat(1, &out) != 0 || fstat(2, &err) != 0) return {};
  return {true, static_cast<uint64_t>(out.st_size), static_cast<uint64_t>(err.st_size)};
}

// With `waits`, returns when the shepherd lets the process continue. Otherwise the shepherd ends it.
void report_ready(int socket, bool waits, const OutputStart& output_start) {
  const ChildSays ready{kStageReady, 0, "", output_start};
  char leave = 0;
  if (write(socket, &ready, sizeof ready) < 0) _exit(127);
  if (waits && read(socket, &leave, 1) != 1) _exit(127);
}

// To these processors ("0-3,8"), with all that the process starts. Where that may not be, it runs
// on any.
void bind_to(const std::string& processors) {
  if (processors.empty()) return;
  constexpr size_t kMost = 16384;
  cpu_set_t* const set = CPU_ALLOC(kMost);
  const size_t size = CPU_ALLOC_SIZE(kMost);
  CPU_ZERO_S(size, set);
  for (const char* range = processors.c_str(); range != nullptr;) {
    char* end = nullptr;
    const unsigned long first = std::strtoul(range, &end, 10);
    const unsigned long last = *end == '-' ? std::strtoul(end + 1, &end, 10) : first;
    for (size_t i = first; i <= last && i < kMost; ++i) CPU_SET_S(i, size, set);
    range = *end == ',' ? end + 1 : nullptr;
  }
  if (CPU_COUNT_S(size, set) > 0) sched_setaffinity(0, size, set);
  CPU_FREE(set);
}

// The worker and the shepherds may be protected from the OOM killer. Jobs must not inherit that.
void drop_oom_protection() {
  const UniqueFd score(open(kOomScore, O_WRONLY | O_CLOEXEC));
  if (write(score.get(), "0", 1) < 0) errno = 0;  // raising the score needs no privilege
}

void open_files(const JobPaths& paths, int socket) {
  // O_NONBLOCK: for opening a FIFO without waiting for its writer.
  const int in = open(paths.in.c_str(), O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
  if (in < 0) child_fails(socket, kStageInput);
  fcntl(in, F_SETFL, 0);
  const int out = open_output(paths.out);
  if (out < 0) child_fails(socket, kStageOutput);
  const int err = paths.err == paths.out ? out : open_output(paths.err);
  if (err < 0) child_fails(socket, kStageError);
  dup2(in, 0);
  dup2(out, 1);
  dup2(err, 2);
}

// Completes the environment as the job's user. Returns warnings for the job's errors.
std::vector<std::string> prepare_environment(const JobOptions& options,
                                             std::vector<std::string>* env) {
  std::vector<std::string> warnings;
  if (options.login_environment) warnings.push_back(add_login_environment(env));
  const auto is_path = [](const std::string& entry) { return entry.rfind("PATH=", 0) == 0; };
  if (std::none_of(env->begin(), env->end(), is_path))
    env->push_back(std::string("PATH=") + kDefaultPath);
  if (options.slurm && options.launch != Launch::kHold) warnings.push_back(prepare_tmpdir(env));
  return warnings;
}

// The path of a program that lies beside this one.
std::string own_program(const std::string& name) {
  char path[PATH_MAX];
  const ssize_t size = readlink("/proc/self/exe", path, sizeof path);
  const std::string exe(path, size < 0 ? 0 : static_cast<size_t>(size));
  return exe.substr(0, exe.rfind('/') + 1) + name;
}

std::string program_of(const ShepherdSpec& spec, const std::string& job_dir) {
  if (is_by_step(spec)) {
    const std::string installed = own_program("xce_step"), built = own_program("../step/xce_step");
    return access(installed.c_str(), X_OK) != 0 && access(built.c_str(), X_OK) == 0 ? built
                                                                                    : installed;
  }
  return spec.has_script ? job_dir + "/" + kScriptFile : spec.args.front();
}

// The words of the job's first process. What xce_step is to start stands after its "--".
std::vector<std::string> words_of(const ShepherdSpec& spec, const std::string& job_dir) {
  std::vector<std::string> words = arguments_with_port(spec);
  const bool by_step = is_by_step(spec);
  auto command = by_step ? std::find(words.begin(), words.end(), "--") : words.begin();
  if (by_step && command != words.end()) ++command;
  if (spec.has_script) words.insert(command, job_dir + "/" + kScriptFile);
  if (by_step) words.insert(words.begin(), program_of(spec, job_dir));
  return words;
}

// It ends with its parent, and is ended like any process.
void follow(const FirstProcess& p) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (getppid() != p.parent) _exit(127);
  for (const int sig : p.signals_to_reset) signal(sig, SIG_DFL);
  sigset_t blocked;
  sigemptyset(&blocked);
  if (p.spec.job.spec.options->launch == Launch::kTasks) sigaddset(&blocked, kMarkSignal);
  sigprocmask(SIG_SETMASK, &blocked, nullptr);
}

// Goes on as xce_pam_session, still as root and outside the job's control groups. None of the
// job's environment: it could make root load the user's libraries.
[[noreturn]] void enter_session(const FirstProcess& p) {
  follow(p);
  std::vector<std::string> args = {own_program(kSessionProgram), p.job_dir,
                                   std::to_string(p.socket), p.gpus_ruled ? "1" : "0"};
  args.insert(args.end(), p.cgroup_procs.begin(), p.cgroup_procs.end());
  std::vector<std::string> env = {std::string("PATH=") + kDefaultPath,
                                  std::string(kMarkVariable) + "=" + p.job_dir};
  add_port_variable(p.spec, &env);  // the file of the spec lacks it
  fcntl(p.socket, F_SETFD, 0);
  execve(args.front().c_str(), argv_of(&args).data(), argv_of(&env).data());
  const char* const cause = std::strerror(errno);
  child_fails(p.socket, kStagePam, "cannot run " + args.front() + ": " + cause);
}

// What went wrong at that stage, and what to do about it.
CodedText stage_error(const ShepherdSpec& spec, const JobPaths& paths, const std::string& program,
                      const ChildSays& error) {
  const std::string& host = spec.host;
  const JobSpec& job = spec.job.spec;
  const std::string cause = std::strerror(error.error);
  switch (error.stage) {
    case kStageCgroup: return code::kCgroupEntryFailed(cause);
    case kStageMounts: return code::kPrivateTmpMountFailed(cause);
    case kStagePam:
      return code::kPamSessionFailed(spec.pam_user, host, spec.pam_service, error.reason);
    case kStageUser: return code::kUserSwitchFailed(spec.uid, job.user, host, cause);
    case kStageWorkDir:
      if (error.error == ENOTDIR) return code::kWorkDirNotDirectory(job.work_dir, host);
      return code::kWorkDirUnusable(job.work_dir, host, cause);
    case kStageInput: return code::kInputFileUnreadable(paths.in, host, cause);
    case kStageOutput: return code::kOutputFileUnwritable(paths.out, host, cause);
    case kStageError: return code::kErrorFileUnwritable(paths.err, host, cause);
    case kStageContainer: return code::kContainerStartFailed(host, error.reason);
    case kStageExec: return exec_error(spec, program, error.error);
    default: return code::kSetsidFailed(host, cause);
  }
}

}  // namespace

std::vector<int> changed_signals() {
  std::vector<int> changed;
  for (int sig = 1; sig < NSIG; ++sig) {
    struct sigaction action = {};
    if (sigaction(sig, nullptr, &action) == 0 && action.sa_handler != SIG_DFL)
      changed.push_back(sig);
  }
  return changed;
}

bool has_oom_protection() { return read_small_file(kOomScore).rfind('-', 0) == 0; }

bool become_user(const ShepherdSpec& spec) {
  if (!spec.run_as) return true;
  const std::vector<gid_t> groups(spec.groups.begin(), spec.groups.end());
  const uid_t uid = spec.uid;
  const gid_t gid = spec.gid;
  if (setgroups(groups.size(), groups.data()) != 0 || setresgid(gid, gid, gid) != 0 ||
      setresuid(uid, uid, uid) != 0)
    return false;
  uid_t real = 0, effective = 0, saved = 0;
  gid_t real_group = 0, effective_group = 0, saved_group = 0;
  // Not NGROUPS_MAX of them on the stack: stack clash protection would touch 64 pages for each job.
  std::vector<gid_t> now(groups.size());
  const int count = getgroups(static_cast<int>(now.size()), now.data());
  errno = EPERM;
  if (getresuid(&real, &effective, &saved) != 0 || real != uid || effective != uid || saved != uid)
    return false;
  if (getresgid(&real_group, &effective_group, &saved_group) != 0 || real_group != gid ||
      effective_group != gid || saved_group != gid)
    return false;
  if (count < 0 || static_cast<size_t>(count) > groups.size()) return false;
  for (int i = 0; i < count; ++i) {
    if (std::find(groups.begin(), groups.end(), now[i]) == groups.end()) return false;
  }
  const bool can_go_back = uid != 0 && setresuid(0, 0, 0) == 0;
  errno = EPERM;
  return !can_go_back;
}

JobCommand command_of(const ShepherdSpec& spec, const std::string& job_dir, bool gpus_ruled) {
  std::vector<std::string> env = job_environment(spec, job_dir, gpus_ruled);
  if (gets_slurm_variables(spec)) set_slurm_times(spec.job, std::time(nullptr), &env);
  JobPaths paths = paths_of(spec.job, env);
  return {program_of(spec, job_dir), words_of(spec, job_dir), std::move(env), std::move(paths)};
}

// Files are opened as the user of the job: root's rights must not help.
void become_job(FirstProcess&& p) {
  const ShepherdSpec& spec = p.spec;
  std::string& program = p.command.program;
  std::vector<std::string>& args = p.command.args;
  std::vector<std::string>& env = p.command.env;
  if (spec.job.spec.options->slurm) env.push_back("SLURM_TASK_PID=" + std::to_string(getpid()));
  if (!enter_cgroups(p.cgroup_procs)) child_fails(p.socket, kStageCgroup);
  bind_to(spec.processors);
  if (p.oom_protected) drop_oom_protection();
  // A worker without the right to mount cannot offer the names. MASTER_ADDR works without them.
  if (!host_addresses_of(spec.job).empty()) enter_private_hosts(p.job_dir + "/" + kHostsFile);
  if (!spec.private_tmp.empty() && !enter_private_tmp(spec.private_tmp))
    child_fails(p.socket, kStageMounts);
  umask(spec.job.spec.umask & kUmaskGiven ? spec.job.spec.umask & 0777 : 022);
  if (!become_user(spec)) child_fails(p.socket, kStageUser);
  if (spec.no_new_privs) prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
  follow(p);  // from here on it may be waited for long
  if (chdir(spec.job.spec.work_dir.c_str()) != 0) child_fails(p.socket, kStageWorkDir);
  const JobOptions& options = spec.job.spec.options;
  std::vector<std::string> warnings = prepare_environment(options, &env);
  const JobPaths& paths = p.command.paths;
  if (options.create_output_dirs)
    for (const std::string& path : {paths.out, paths.err}) create_parent_dirs(path);
  open_files(paths, p.socket);
  if (runs_in_container(spec)) {
    const absl::Status wrapped = wrap_in_container(spec, &args, &env);
    if (!wrapped.ok()) child_fails(p.socket, kStageContainer, std::string(wrapped.message()));
    program = args.front();
  }
  report_ready(p.socket, p.asks, output_start_of(spec.job));
  // Not before it may start: by now a later attempt might write there.
  const bool anew = empties_output(spec.job);
  for (const int fd : {1, 2}) {
    if (anew && ftruncate(fd, 0) != 0) continue;  // no plain file
  }
  if (!apply_resource_limits(options.resource_limits))
    warnings.push_back("invalid resource limits: " + options.resource_limits);
  for (const std::string& warning : warnings)
    if (!warning.empty()) dprintf(2, "xce: warning: %s\n", warning.c_str());
  const std::vector<char*> argv = argv_of(&args);
  std::vector<char*> envp = argv_of(&env);
  environ = envp.data();
  for (int tries = 0; tries < 50; ++tries) {
    if (spec.has_script) {
      execve(program.c_str(), argv.data(), envp.data());
    } else {
      execvp(program.c_str(), argv.data());
    }
    if (errno != ETXTBSY)
      break;  // a writer of the script is still about to close it in another process
    usleep(2000);
  }
  child_fails(p.socket, kStageExec);
}

void refuse_session(int socket, const std::string& reason) {
  child_fails(socket, kStagePam, reason);
}

std::vector<std::string> job_environment(const ShepherdSpec& spec, const std::string& job_dir,
                                         bool gpus_ruled) {
  std::vector<std::string> env;
  bool path = false;
  for (std::string& entry : submitted_environment(spec)) {
    if (is_ours(entry)) continue;  // of the job that submitted this one
    path = path || entry.compare(0, 5, "PATH=") == 0;
    env.push_back(std::move(entry));
  }
  if (!path && !spec.job.spec.options->login_environment)
    env.push_back(std::string("PATH=") + kDefaultPath);
  const Job& job = spec.job;
  const Step* const step = job.spec.step.get();
  const std::vector<std::string> hosts = hosts_of(job);
  env.push_back("XCE_JOB_ID=" + std::to_string(step ? step->job : job.id));
  if (step) {
    const auto place = std::find(hosts.begin(), hosts.end(), spec.host) - hosts.begin();
    env.push_back("XCE_STEP_ID=" + std::to_string(job.id));
    env.push_back("XCE_HOST_INDEX=" + std::to_string(place));
    if (!step->tasks.empty()) env.push_back("XCE_STEP_TASKS=" + fold(step->tasks));
    if (step->cyclic) env.emplace_back("XCE_STEP_CYCLIC=1");
  }
  if (job.array_id != 0) {
    env.push_back("XCE_ARRAY_ID=" + std::to_string(job.array_id));
    env.push_back("XCE_ARRAY_INDEX=" + std::to_string(job.array_index));
  }
  env.push_back("XCE_JOB_NAME=" + job.spec.name);
  env.push_back("XCE_HOST=" + spec.host);
  if (const std::string location = own_location(spec); !location.empty())
    env.push_back("XCE_LOCATION=" + location);
  env.push_back("XCE_CPUS=" + std::to_string(job.spec.cpus));
  if (!spec.processors.empty()) env.push_back("XCE_CORES=" + spec.processors);
  std::string list;
  for (const std::string& host : hosts) list += (list.empty() ? "" : ",") + host;
  env.push_back("XCE_NODELIST=" + list);
  if (spec.cluster_id != 0) env.push_back("XCE_CLUSTER_ID=" + std::to_string(spec.cluster_id));
  env.push_back("XCE_ATTEMPT=" + std::to_string(own_attempt_number(job)));
  if (!job.attempts->checkpoint.empty())
    env.push_back("XCE_CHECKPOINT=" + job.attempts->checkpoint);
  env.push_back(std::string(kMarkVariable) + "=" + job_dir);
  tell_gpus(spec, gpus_ruled, &env);
  if (const uint32_t channel = imex_channel_of(spec); channel != 0)
    env.push_back(std::string(kImexVariable) + "=" + std::to_string(channel));
  add_container_dir(spec, &env);
  add_rank_variables(spec, &env);
  add_port_variable(spec, &env);
  if (gets_slurm_variables(spec)) tell_slurm(spec, &env);
  return env;
}

JobStart::JobStart(const ShepherdSpec& spec, const std::string& job_dir, const JobCgroup& cgroup,
                   bool must_ask)
    : spec_(spec),
      asks_(must_ask || spec.leased() || !spec.pam_service.empty() || runs_in_container(spec)) {
  if (!spec.has_script && (spec.args.empty() || spec.args.front().empty())) {
    fail(code::kNothingToExecute(), 1);
    return;
  }
  int sockets[2];
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sockets) != 0) {
    fail(code::kLaunchSocketFailed(spec.host, std::strerror(errno)), 1);
    return;
  }
  const bool limit_processes =
      spec.run_as && spec.uid != 0 && spec.max_processes != 0 && !cgroup.limits_processes();
  const rlim_t user_threads = limit_processes ? user_thread_limit(spec.max_processes) : 0;
  // A shepherd changes neither of these between two jobs.
  static const std::vector<int> signals = changed_signals();
  static const bool oom_protected = has_oom_protection();
  FirstProcess first{
      spec,  job_dir, cgroup.rules_devices(), cgroup.procs_files(), getpid(), sockets[1],
      asks_, signals, oom_protected};
  program_ = first.command.program;
  paths_ = first.command.paths;
  bool entered = false;
  const pid_t pid = spec.pam_service.empty() ? cgroup.fork_into(&entered) : fork();
  if (pid == 0) {
    if (entered) first.cgroup_procs.clear();
    if (setsid() < 0) child_fails(first.socket, kStageSession);
    const rlimit limit{user_threads, user_threads};
    if (limit_processes) setrlimit(RLIMIT_NPROC, &limit);
    if (!spec.pam_service.empty()) enter_session(first);
    become_job(std::move(first));
  }
  const int fork_error = errno;
  close(sockets[1]);
  fd_ = sockets[0];
  if (pid < 0) {
    fail(code::kForkFailed(spec.host, std::strerror(fork_error)), 1);
    return;
  }
  pid_ = pid;
}

JobStart::~JobStart() {
  if (fd_ >= 0) close(fd_);
}

void JobStart::fail(CodedText error, int exit_code) {
  error_ = std::move(error);
  exit_code_ = exit_code;
}

void JobStart::allow() {
  allowed_ = true;
  const char leave = 1;
  if (send(fd_, &leave, 1, MSG_NOSIGNAL) < 0) allowed_ = false;  // it is gone
}

JobStart::Step JobStart::look() {
  ChildSays said{};
  const ssize_t n = recv(fd_, &said, sizeof said, MSG_DONTWAIT);
  if (n < 0 && (errno == EAGAIN || errno == EINTR)) return Step::kOpening;
  if (n > 0 && said.stage == kStageReady) {
    opened_ = true;
    output_start_ = said.output_start;
    if (asks_) return Step::kAsks;
    allowed_ = true;
    return look();
  }
  close(fd_);
  fd_ = -1;
  const bool runs = n <= 0 && allowed_;  // the exec closed its side
  if (runs || (n > 0 && said.stage > kStageInput)) stdout_file_ = paths_.out;
  if (runs || (n > 0 && said.stage > kStageOutput)) stderr_file_ = paths_.err;
  if (runs) return Step::kRuns;
  if (n > 0) {
    const int no_exec = said.error == ENOENT ? 127 : 126;
    fail(stage_error(spec_, paths_, program_, said), said.stage == kStageExec ? no_exec : 1);
    host_at_fault_ = said.stage == kStageCgroup || said.stage == kStageMounts;
  }
  return Step::kFailed;  // without words: it was ended
}

}  // namespace xce::worker
