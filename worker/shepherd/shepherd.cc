#include "worker/shepherd/shepherd.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/times.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <memory>
#include <optional>
#include <utility>

#include "common/base/crc32c.h"
#include "common/base/unique_fd.h"
#include "model/codes/replicas.h"
#include "model/codes/worker.h"
#include "model/stream/stop_mark.h"
#include "model/stream/stop_socket.h"
#include "model/types/attempt_numbers.h"
#include "worker/common/job_files.h"
#include "worker/common/polled_limits.h"
#include "worker/common/process_tree.h"
#include "worker/container/container.h"
#include "worker/container/container_signals.h"
#include "worker/gpu/gpus.h"
#include "worker/lifecycle/shepherding.h"
#include "worker/shepherd/carryover.h"
#include "worker/shepherd/free_port.h"
#include "worker/shepherd/guard.h"
#include "worker/shepherd/idle_queue.h"
#include "worker/shepherd/job_cgroup.h"
#include "worker/shepherd/lease.h"
#include "worker/shepherd/outcome.h"
#include "worker/shepherd/own_variables.h"
#include "worker/shepherd/peak_memory.h"
#include "worker/shepherd/start_job.h"
#include "worker/shepherd/status_file.h"
#include "worker/shepherd/stop_notice.h"
#include "worker/shepherd/stop_signal.h"
#include "worker/shepherd/survivors.h"
#include "worker/shepherd/system_clocks.h"

namespace xce::worker {
namespace {

constexpr int kIdleMs = 100;  // that a shepherd waits for another job

static_assert(kSigKill == SIGKILL && kSigTerm == SIGTERM && kSigCont == SIGCONT &&
              kSigStop == SIGSTOP && kSigTstp == SIGTSTP);

int64_t microseconds_of(const timeval& time) { return time.tv_sec * 1000000 + time.tv_usec; }

// Of this process and the children that it has waited for, as /proc counts it.
uint64_t own_cpu_ms() {
  tms used{};
  times(&used);
  return (used.tms_utime + used.tms_stime + used.tms_cutime + used.tms_cstime) * 1000 /
         sysconf(_SC_CLK_TCK);
}

// A signal that came between two jobs was not meant for the second one.
void discard_stop_signals() {
  sigset_t set;
  sigemptyset(&set);
  for (int sig : {SIGTERM, SIGINT, SIGHUP, SIGCHLD}) sigaddset(&set, sig);
  const timespec at_once{};
  while (sigtimedwait(&set, nullptr, &at_once) > 0) continue;
}

// Sets one attempt up, and then serves as its processes and files for Shepherding, which decides.
class Shepherd final : private ShepherdedJob {
 public:
  Shepherd(std::string data_dir, std::string dir_name, int status_fd, Carryover* carryover)
      : data_dir_(std::move(data_dir)),
        dir_name_(std::move(dir_name)),
        job_dir_(data_dir_ + "/jobs/" + dir_name_),
        status_(status_fd, data_dir_, dir_name_),
        carryover_(carryover) {
    parse_dir_name(dir_name_, &name_.job, &name_.attempt);
  }

  // `reusable`: this process can get further jobs. Returns true if it may take another one.
  bool run(bool reusable);

 private:
  const LeaseReader& lease_reader();
  Wakeup wait(int64_t timeout_ms) override;
  std::string read_orders() override;
  std::optional<Lease> read_lease() override { return lease_reader().read(); }
  void answer(stream::StopKind verdict) override { requests_.send({verdict, ""}); }
  void mark_tasks(stream::StopKind kind) override;
  Start look_at_start() override;
  void allow_start() override { start_->allow(); }
  bool opened_files() const override { return start_->opened(); }
  std::optional<StartFailure> start_failure() const override;
  Reaped reap() override;
  void signal_all(uint32_t signal, bool spare_session) override {
    signal_tree(signal, spare_session, /*mark=*/0);
  }
  // frontend/launch/task_terminal.cc reads the mark.
  void signal_beside_steps(uint32_t signal) override {
    signal_tree(signal, /*spare_session=*/false, static_cast<int>(spec_.job.id));
  }
  void signal_stop(bool with_steps) override;
  void note_stopped_processes() override;
  void continue_other_processes() override {
    signal_tree(SIGCONT, /*spare_session=*/false, /*mark=*/0, /*spare_tasks=*/false, stopped_);
  }
  void signal_script(uint32_t signal) override;
  void kill_cgroup() override { cgroup_->kill_all(); }
  bool needs_polling() const override;
  Excess measure() override;
  void announce_stop(const ShepherdSpec& spec, StopCause cause, const HostFault& fault) override;
  StatusStarted describe_start(bool alive) override;
  void describe_exit(const ShepherdSpec& spec, const Course& course, StatusExit* exit) override;
  void append_status(const Status& records) override;
  void publish_in_background(const Status& records) override {
    status_.publish_in_background(encoded(records));
  }
  void sync_status() override { status_.sync(); }
  void notify_worker() override { status_.notify_worker(); }

  std::string encoded(const Status& records) const;
  bool fail(const StartFailure& failure);
  void watch_signals();
  CodedText enter_cgroup();
  bool is_of_job(pid_t pid) const;
  bool closes_session(pid_t pid) const;
  pid_t first_process() const { return under_session_ != 0 ? under_session_ : pid_; }
  std::vector<pid_t> processes() const;
  void signal_tree(uint32_t number, bool spare_session, int mark, bool spare_tasks = false,
                   const std::vector<pid_t>& spared = {});

  const std::string data_dir_, dir_name_, job_dir_;
  StatusFile status_;
  Carryover* const carryover_;
  const SystemClocks clocks_;
  AttemptName name_;
  std::vector<pid_t> stopped_;  // see note_stopped_processes()
  ShepherdSpec spec_;
  std::unique_ptr<JobCgroup> cgroup_;
  std::unique_ptr<JobStart> start_;
  std::optional<LeaseReader> lease_;  // see lease_reader()
  pid_t guard_ = 0;  // this process's parent, of a job with a lease
  UniqueFd control_, signal_fd_;
  stream::StopSocket requests_;
  StopClaim stop_claim_;
  FreePort port_;

  pid_t pid_ = 0;
  pid_t under_session_ = 0;  // the job's first process, where pid_ holds a PAM session
  bool first_ended_ = false, no_children_ = false, completed_ = false;
  uint64_t earlier_cpu_ms_ = 0;
  int64_t children_user_us_ = 0, children_system_us_ = 0;
  std::optional<PeakMemory> peak_;  // from the start of the first process
  uint64_t cgroup_peak_kb_ = 0;
};

const LeaseReader& Shepherd::lease_reader() {
  if (!lease_)
    lease_.emplace(data_dir_, SharedLease::Name{spec_.lease_segment, spec_.lease_cookie});
  return *lease_;
}

bool Shepherd::run(bool reusable) {
  const bool readable = decode_spec(read_small_file(job_dir_ + "/" + kSpecFile), &spec_);
  if (readable && spec_.leased()) {
    guard_ = start_guarded(lease_reader(), spec_);
    if (guard_ == 0) return fail({code::kGuardStartFailed(), 1});
  }
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  watch_signals();
  if (!readable) return fail({code::kSpecFileUnreadable(job_dir_ + "/" + kSpecFile), 1});
  prctl(PR_SET_NAME, ("xce-job-" + std::to_string(spec_.job.id)).c_str());
  // Read and write, so that it never reads as closed while no worker runs.
  control_.reset(open((job_dir_ + "/" + kControlFifo).c_str(), O_RDWR | O_NONBLOCK | O_CLOEXEC));
  if (const CodedText fault = enter_cgroup(); !fault.empty()) return fail({fault, 0, true});
  if (spec_.job.spec.options->free_port) {
    port_ = FreePort::claim();
    if (port_.number() == 0)
      return fail({code::kNoFreePort(spec_.host, kFirstFreePort, kLastFreePort), 0, true});
    set_port(port_.number(), &spec_);
  }
  if (spec_.job.by_verdict && spec_.job.spec.step == nullptr &&
      spec_.job.spec.options->launch == Launch::kProgram)
    requests_ = stream::StopSocket::listen({spec_.cluster_id, spec_.job.id, attempt_number(spec_.job)},
                                           spec_.run_as ? spec_.uid : getuid());
  earlier_cpu_ms_ = own_cpu_ms();
  Shepherding shepherding(spec_, this, &clocks_);
  // A kill that has already arrived must prevent the start.
  pollfd arrived[2] = {{signal_fd_.get(), POLLIN, 0}, {control_.get(), POLLIN, 0}};
  start_ = std::make_unique<JobStart>(spec_, job_dir_, *cgroup_, poll(arrived, 2, 0) != 0);
  pid_ = start_->pid();
  peak_.emplace(cgroup_.get(), spec_.step_tasks(), clocks_.monotonic_ms());
  if (pid_ == 0) return fail({start_->error(), start_->exit_code()});
  if (!shepherding.run(reusable)) return false;
  if (completed_) carryover_->keep_cgroup(spec_, cgroup_peak_kb_, std::move(cgroup_));
  return true;
}

// Returns the host's fault, or "".
CodedText Shepherd::enter_cgroup() {
  const CgroupName name = cgroup_name(data_dir_, dir_name_, spec_);
  const uint32_t cpus = spec_.job.spec.step ? spec_.job_cpus : spec_.job.spec.cpus;
  const CgroupLimits limits{spec_.job.spec.memory_mb, spec_.limit_cpus ? cpus : 0,
                            spec_.max_processes, rules_against_gpus(spec_), spec_.job_processors};
  cgroup_ = carryover_->cgroup_for(spec_, name, limits);
  if (cgroup_->error().empty() && spec_.must_isolate_gpus && !limits.closed_devices.empty() &&
      !cgroup_->rules_devices())
    return code::kGpuIsolationFailed();
  return cgroup_->error().empty() ? CodedText() : code::kCgroupSetupFailed(cgroup_->error());
}

bool Shepherd::fail(const StartFailure& failure) {
  Status records;
  records.exit = exit_of(failure, clocks_.wall_ms());
  record_end(this, records);
  return false;
}

void Shepherd::watch_signals() {
  sigset_t set;
  sigemptyset(&set);
  for (int sig : {SIGCHLD, SIGTERM, SIGINT, SIGHUP, SIGPIPE}) sigaddset(&set, sig);
  sigaddset(&set, kMarkSignal);  // so that xce_step has it blocked from its fork on
  sigprocmask(SIG_SETMASK, &set, nullptr);
  signal(SIGCHLD, SIG_DFL);
  signal_fd_.reset(signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK));
}

Shepherd::Wakeup Shepherd::wait(int64_t timeout_ms) {
  // A negative descriptor is passed over.
  pollfd fds[5] = {{signal_fd_.get(), POLLIN, 0},
                   {control_.get(), POLLIN, 0},
                   {requests_.fd(), POLLIN, 0},
                   start_->events(),
                   {port_.fd(), POLLIN, 0}};
  const int64_t sample_ms = peak_->next_sample_ms() - clocks_.monotonic_ms();
  const bool samples = timeout_ms < 0 || sample_ms <= timeout_ms;
  if (poll(fds, 5, static_cast<int>(samples ? std::max<int64_t>(sample_ms, 0) : timeout_ms)) == 0 &&
      samples)
    peak_->sample(clocks_.monotonic_ms());
  if (fds[4].revents != 0)
    port_.answer(spec_.run_as ? spec_.uid : geteuid(), [this] { return processes(); });
  Wakeup wakeup;
  if (fds[2].revents != 0) wakeup.request = requests_.receive();
  wakeup.orders = fds[1].revents != 0;
  signalfd_siginfo info;
  while (fds[0].revents != 0 && read(signal_fd_.get(), &info, sizeof info) == sizeof info) {
    if (info.ssi_signo == SIGHUP) wakeup.hangup = true;
    if (info.ssi_signo == SIGTERM || info.ssi_signo == SIGINT) wakeup.terminate = true;
  }
  wakeup.guard_died = wakeup.terminate && guard_ != 0 && getppid() != guard_;
  return wakeup;
}

std::string Shepherd::read_orders() {
  std::string orders;
  char buffer[512];
  for (ssize_t n; control_ && (n = read(control_.get(), buffer, sizeof buffer)) > 0;)
    orders.append(buffer, static_cast<size_t>(n));
  return orders;
}

// ---- processes ----------------------------------------------------------------------------------

Shepherd::Start Shepherd::look_at_start() {
  if (start_->fd() < 0) return Start::kNoNews;
  const JobStart::Step step = start_->look();
  if (step == JobStart::Step::kRuns) return Start::kRuns;
  if (step != JobStart::Step::kAsks) return Start::kNoNews;  // after kFailed, the process ends
  if (!spec_.pam_service.empty())
    if (const auto job = descendants(pid_); !job.empty()) under_session_ = job.front();
  return Start::kAsks;
}

std::optional<Shepherd::StartFailure> Shepherd::start_failure() const {
  if (start_->error().empty()) return std::nullopt;
  return StartFailure{start_->error(), start_->exit_code(), start_->host_at_fault()};
}

Shepherd::Reaped Shepherd::reap() {
  Reaped reaped;
  for (;;) {
    int status = 0;
    rusage usage{};
    const pid_t pid = wait4(-1, &status, WNOHANG, &usage);
    if (pid < 0 && errno != EINTR) no_children_ = true;
    if (pid <= 0) break;
    children_user_us_ += microseconds_of(usage.ru_utime);
    children_system_us_ += microseconds_of(usage.ru_stime);
    peak_->add_ended_process(usage.ru_maxrss);
    if (pid != pid_ || std::exchange(first_ended_, true)) continue;
    const int signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
    reaped.first = {signal != 0 ? 128 + signal : WEXITSTATUS(status),
                    static_cast<uint32_t>(signal)};
  }
  // Logins are in an ssh step's cgroup without being descendants.
  reaped.none_left = no_children_ && (!is_ssh_step(spec_.job) || cgroup_->members().empty());
  return reaped;
}

bool Shepherd::is_of_job(pid_t pid) const {
  if (descends_from(pid, getpid())) return true;
  const std::vector<pid_t> members = cgroup_->members();
  return std::find(members.begin(), members.end(), pid) != members.end();
}

// The process that holds the PAM session, and what its closing starts.
bool Shepherd::closes_session(pid_t pid) const {
  if (spec_.pam_service.empty()) return false;
  return pid == pid_ ||
         (descends_from(pid, pid_) && pid != under_session_ && !descends_from(pid, under_session_));
}

// Every process of the job gets the signal once. The tree may grow meanwhile, so it is read again
// to kill, stop or continue the job. After any other signal, a new process may be a command of that
// signal's handler, and must not get it.
void Shepherd::signal_tree(uint32_t number, bool spare_session, int mark, bool spare_tasks,
                           const std::vector<pid_t>& spared) {
  const int signal = static_cast<int>(number);
  std::vector<pid_t> signalled = spared;
  const int rounds = signal == SIGKILL || signal == SIGSTOP || signal == SIGCONT ? 10 : 1;
  for (int round = 0; round < rounds; ++round) {
    bool fresh = false;
    for (pid_t pid : processes()) {
      if (std::find(signalled.begin(), signalled.end(), pid) != signalled.end()) continue;
      if (signal == SIGKILL && spare_session && closes_session(pid)) continue;
      if (spare_tasks && is_stopped_by_step(pid, first_process())) continue;
      if (runs_in_container(spec_) && runtime_must_not_get(pid, signal)) continue;
      const auto is_it = [&] { return is_of_job(pid); };
      signal_process(pid, signal, is_it, mark);
      signalled.push_back(pid);
      fresh = true;
    }
    if (!fresh) break;
  }
}

std::vector<pid_t> Shepherd::processes() const {
  std::vector<pid_t> tree = descendants(getpid());
  for (const pid_t member : cgroup_->members())
    if (std::find(tree.begin(), tree.end(), member) == tree.end()) tree.push_back(member);
  return tree;
}

void Shepherd::note_stopped_processes() {
  stopped_.clear();
  for (const pid_t pid : processes())
    if (is_stopped(pid)) stopped_.push_back(pid);
}

void Shepherd::signal_stop(bool with_steps) {
  const bool has_tasks = spec_.job.spec.options->launch == Launch::kTasks && !first_ended_;
  const bool spare_tasks = has_tasks && !stop_claim_.take(first_process());
  const int mark = with_steps ? static_cast<int>(spec_.job.id) : stream::kStopMark;
  signal_tree(kSigTerm, /*spare_session=*/false, mark, spare_tasks);
}

void Shepherd::mark_tasks(stream::StopKind kind) {
  if (spec_.job.spec.options->launch != Launch::kTasks) return;
  const pid_t step = first_process();
  signal_process(step, kMarkSignal, [&] { return is_of_job(step); }, static_cast<int>(kind));
}

void Shepherd::signal_script(uint32_t signal) {
  const pid_t script = first_process();
  signal_process(script, static_cast<int>(signal), [&] { return is_of_job(script); });
}

bool Shepherd::needs_polling() const {
  return (spec_.job.spec.memory_mb != 0 && !cgroup_->limits_memory()) ||
         (spec_.max_processes != 0 && !cgroup_->limits_processes());
}

Shepherd::Excess Shepherd::measure() {
  const std::vector<pid_t> tree = descendants(getpid());
  TreeUsage usage = usage_of(tree);
  const uint64_t limit_kb = spec_.job.spec.memory_mb * 1024;
  const bool looks_over = spec_.job.spec.memory_mb != 0 && usage.memory_kb > limit_kb;
  if (looks_over) usage.memory_kb = std::min(usage.memory_kb, certain_memory_kb(tree));
  if (looks_over) peak_->add_measurement(usage.memory_kb);
  return {looks_over && usage.memory_kb > limit_kb,
          spec_.max_processes != 0 && !cgroup_->limits_processes() &&
              count_threads(tree) > spec_.max_processes};
}

// ---- files --------------------------------------------------------------------------------------

void Shepherd::announce_stop(const ShepherdSpec& spec, StopCause cause, const HostFault& fault) {
  const time_t now = time(nullptr);
  tm local{};
  localtime_r(&now, &local);
  append_notice(spec, start_->stderr_file(), stop_notice(spec, cause, fault, local));
}

StatusStarted Shepherd::describe_start(bool alive) {
  StatusStarted started;
  started.shepherd_pid = guard_ != 0 ? guard_ : getpid();
  // Read once. A guard is the process that the earlier jobs had as their shepherd.
  static const uint64_t ticks = start_ticks(started.shepherd_pid);
  static const std::string boot = boot_id();
  started.shepherd_start_ticks = ticks;
  started.boot_id = boot;
  started.pid = pid_;
  if (alive) started.start_ticks = start_ticks(pid_);
  started.stdout_file = start_->stdout_file();
  started.stderr_file = start_->stderr_file();
  started.earlier_cpu_ms = earlier_cpu_ms_;
  started.port = port_.number();
  const OutputStart& output = start_->output_start();
  started.output_start_known = output.known;
  started.stdout_start_bytes = output.stdout_bytes;
  started.stderr_start_bytes = output.stderr_bytes;
  return started;
}

void Shepherd::describe_exit(const ShepherdSpec& spec, const Course& course, StatusExit* exit) {
  tell_outcome(spec, course, *cgroup_, start_->stdout_file(), start_->stderr_file(), exit);
  if (exit->why == static_cast<uint32_t>(Why::kMemory) && spec.job.spec.step == nullptr)
    append_notice(spec, start_->stderr_file(), memory_notice(spec));
  if (course.stuck) {
    const CgroupName name = cgroup_name(data_dir_, dir_name_, spec);
    const JobId job = spec.job.spec.step != nullptr ? spec.job.spec.step->job : spec.job.id;
    record_survivors(data_dir_, dir_name_,
                     {job, descendants(getpid()), spec.cgroups, name.job, name.step});
  }
  completed_ = exit->outcome == "COMPLETED";
  cgroup_peak_kb_ = cgroup_->peak_charge_kb();
  exit->cpu_ms = static_cast<uint64_t>((children_user_us_ + children_system_us_) / 1000);
  exit->system_cpu_ms = static_cast<uint64_t>(children_system_us_ / 1000);
  exit->user_cpu_ms = exit->cpu_ms - exit->system_cpu_ms;
  peak_->add_remains(cgroup_peak_kb_);
  exit->peak_memory_kb = peak_->of_job_kb();
  exit->peak_task_memory_kb = peak_->of_largest_task_kb();
}

std::string Shepherd::encoded(const Status& records) const {
  std::string bytes = records.started ? encode_started(name_, *records.started) : "";
  for (const StatusChange& change : records.changes) bytes += encode_change(name_, change);
  for (const StatusStopping& stop : records.stops) bytes += encode_stopping(name_, stop);
  if (records.lease_paused_s != 0) bytes += encode_lease_pauses(name_, records.lease_paused_s);
  if (records.exit) bytes += encode_exit(name_, *records.exit);
  return bytes;
}

void Shepherd::append_status(const Status& records) {
  if (records.exit) control_.reset();  // the FIFO may serve another job once this end is known
  status_.append(encoded(records));
}

}  // namespace

// A step is limited together with its job. Another worker of this machine may have a job 17, too.
CgroupName cgroup_name(const std::string& data_dir, const std::string& dir_name,
                       const ShepherdSpec& spec) {
  const Step* const step = spec.job.spec.step.get();
  const std::string job = step ? worker::dir_name(step->job, step->attempt) : dir_name;
  return {"job." + job + "." + std::to_string(crc32c(0, data_dir)), step ? "step." + dir_name : ""};
}

int shepherd_main(const std::string& data_dir, const std::string& dir_name, int status_fd,
                  int idle_queue) {
  Carryover carryover;
  std::optional<Assignment> job = Assignment{dir_name, UniqueFd(status_fd)};
  while (job &&
         Shepherd(data_dir, job->dir_name, job->status.get(), &carryover).run(idle_queue >= 0)) {
    job.reset();
    prctl(PR_SET_NAME, "xce-idle");
    job = wait_for_assignment(idle_queue, kIdleMs);
    discard_stop_signals();
  }
  return 0;
}

}  // namespace xce::worker
