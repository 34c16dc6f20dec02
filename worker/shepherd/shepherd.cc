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
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <memory>
#include <optional>
#include <sstream>
#include <utility>

#include "libxce/base/crc32c.h"
#include "libxce/base/unique_fd.h"
#include "worker/shepherd/carryover.h"
#include "worker/shepherd/container.h"
#include "worker/shepherd/container_signals.h"
#include "worker/shepherd/gpus.h"
#include "worker/shepherd/guard.h"
#include "worker/shepherd/idle_queue.h"
#include "worker/shepherd/job_cgroup.h"
#include "worker/shepherd/job_files.h"
#include "worker/shepherd/lease.h"
#include "worker/shepherd/outcome.h"
#include "worker/shepherd/process_tree.h"
#include "worker/shepherd/start_job.h"
#include "worker/shepherd/stop_notice.h"

namespace xce::worker {
namespace {

constexpr int64_t kNever = INT64_MAX;
constexpr int64_t kSweepMs = 20;          // between two rounds of KILL
constexpr int64_t kGiveUpMs = 30 * 1000;  // of KILL without effect: processes stuck in the kernel
constexpr int64_t kCloseMs = 500;         // that a killed job's PAM session has for its closing
constexpr int64_t kBriefMs = 5;           // a job that ends sooner is reported once, at its end
constexpr int64_t kBriefUnderLoadMs = 100;
constexpr int kIdleMs = 100;              // that a shepherd waits for another job
constexpr int64_t kUnsyncedMs = 500;      // that the result of a brief job may stay without a sync
constexpr int64_t kLookMs = 500;          // between two looks at the lease and at what the job uses
constexpr int64_t kPausedLookMs = 25;     // between two looks at a short lease that has expired
constexpr char kLeaseRanOut[] =
    "stopped because the host's lease expired: it had no contact with the controllers for too long";
constexpr char kGuardKilled[] =
    "stopped because the guard process, which enforces the host's lease, was killed";
constexpr char kHostStopped[] =
    "stopped because its host was shutting down, or its shepherd process was terminated";

int64_t clock_ms(clockid_t clock) {
  timespec t{};
  clock_gettime(clock, &t);
  return static_cast<int64_t>(t.tv_sec) * 1000 + t.tv_nsec / 1000000;
}
int64_t now_ms() { return clock_ms(CLOCK_MONOTONIC); }
int64_t wall_ms() { return clock_ms(CLOCK_REALTIME); }

int64_t cpu_us(const rusage& usage) {
  return (usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * 1000000 + usage.ru_utime.tv_usec +
         usage.ru_stime.tv_usec;
}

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

class Shepherd {
 public:
  // `may_continue`: this process can get further jobs.
  Shepherd(std::string data_dir, std::string dir_name, int status_fd, Carryover* carryover,
           bool may_continue)
      : data_dir_(std::move(data_dir)),
        dir_name_(std::move(dir_name)),
        job_dir_(data_dir_ + "/jobs/" + dir_name_),
        status_fd_(status_fd),
        carryover_(carryover),
        may_continue_(may_continue) {
    parse_dir_name(dir_name_, &name_.job, &name_.attempt);
  }

  // Returns true if this process may take another job.
  bool run();

 private:
  bool read_spec();
  void read_signals();
  void look_at_start();
  void record_start();
  void open_control();
  void watch_signals();
  void write_status(const std::string& record);
  void append_status(const std::string& record);
  void publish_start();
  void tell_worker();
  bool finish();
  void last_word(const StatusExit& exit, bool sync = true);
  bool fail(const std::string& message, int exit_code);
  bool give_back(const std::string& host_fault);

  bool lease_ran_out();
  void keep_leases();
  void set_paused(bool paused);
  void take_cause(const std::string& words);
  void abandon();
  void announce(StopCause cause);
  bool measures() const;
  void measure();
  int64_t next_deadline() const;
  void on_time();
  bool ended_before_kill(int status) const;
  void reap();
  void read_orders();
  void obey(const std::string& order);
  void kill_job(uint32_t signal);
  void signal_part(uint32_t signal, SignalTo to);
  void set_suspended(bool suspended);
  void set_limit(uint32_t seconds);
  void terminate();    // TERM to all, KILL after the grace period
  void start_sweep();  // KILL to all, again and again until none is left
  void signal_tree(int signal);
  bool is_of_job(pid_t pid) const;
  bool is_spared(pid_t pid) const;  // from KILL
  // Logins are in an ssh step's cgroup without being descendants.
  bool done() const {
    return main_ended_ && no_children_ && (!is_ssh_step(spec_.job) || cgroup_->members().empty());
  }

  const std::string data_dir_, dir_name_, job_dir_;
  const int status_fd_;
  Carryover* const carryover_;
  const bool may_continue_;
  AttemptName name_;
  off_t status_end_ = 0;
  ShepherdSpec spec_;
  std::unique_ptr<JobCgroup> cgroup_;
  std::unique_ptr<JobStart> start_;
  pid_t guard_ = 0;  // this process's parent, of a job with a lease
  int control_fd_ = -1;
  UniqueFd signal_fd_;
  std::string orders_;  // received, not yet whole lines

  pid_t pid_ = 0;
  pid_t under_session_ = 0;  // the job's first process, where pid_ holds a PAM session
  int64_t start_ms_ = 0, end_ms_ = 0;
  StatusStarted started_;
  int64_t publish_at_ = kNever;  // when the worker learns of the start, unless the job ends first
  bool published_ = false;
  int64_t children_cpu_us_ = 0, children_peak_kb_ = 0;
  int64_t warn_at_ = kNever, limit_at_ = kNever, kill_at_ = kNever, sweep_at_ = kNever,
          give_up_at_ = kNever, look_at_ = kNever;
  bool main_ended_ = false, no_children_ = false, terminating_ = false, suspended_ = false;
  bool warned_ = false;
  bool killed_outright_ = false;  // SIGKILL was ordered, and no SIGTERM before it
  uint32_t signals_ = 0;  // number of the last one
  Course course_;
  int64_t lease_until_ms_ = 0;   // of boot_ms(), as last read
  int64_t confirmed_ms_ = 0;     // likewise
  int64_t lease_look_at_ = kNever;
  bool paused_ = false;     // its short lease has expired: nothing may continue it
  bool abandoned_ = false;  // another attempt may start soon, so it gets no grace period
  bool announced_ = false;
  StopCause cause_ = StopCause::kNone;
  std::string lost_host_;
  uint64_t peak_memory_kb_ = 0;  // of the whole tree, as measured
};

bool Shepherd::read_spec() {
  return decode_spec(read_small_file(job_dir_ + "/" + kSpecFile), &spec_);
}

void Shepherd::open_control() {
  // Read and write, so that it never reads as closed while no worker runs.
  control_fd_ = open((job_dir_ + "/" + kControlFifo).c_str(), O_RDWR | O_NONBLOCK | O_CLOEXEC);
}

void Shepherd::watch_signals() {
  sigset_t set;
  sigemptyset(&set);
  for (int sig : {SIGCHLD, SIGTERM, SIGINT, SIGHUP, SIGPIPE}) sigaddset(&set, sig);
  sigprocmask(SIG_SETMASK, &set, nullptr);
  signal(SIGCHLD, SIG_DFL);
  signal_fd_.reset(signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK));
}

// Appends a record and syncs it: only what is on disk may be reported.
void Shepherd::write_status(const std::string& record) {
  append_status(record);
  fdatasync(status_fd_);
}

void Shepherd::append_status(const std::string& record) {
  size_t done = 0;
  while (done < record.size()) {
    const ssize_t n = pwrite(status_fd_, record.data() + done, record.size() - done,
                             status_end_ + static_cast<off_t>(done));
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0)
      return;  // the disk is broken: the worker will see a shepherd that died without a last word
    done += static_cast<size_t>(n);
  }
  status_end_ += static_cast<off_t>(record.size());
}

void Shepherd::tell_worker() {
  const int fd = open((data_dir_ + "/" + kEventsFifo).c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC);
  if (fd < 0) return;  // no worker runs: it will look by itself when it comes back
  const std::string line = dir_name_ + "\n";
  const ssize_t n = write(fd, line.data(), line.size());
  (void)n;  // a full pipe: the worker looks at all jobs once a second anyway
  close(fd);
}

bool Shepherd::fail(const std::string& message, int exit_code) {
  StatusExit exit;
  exit.time_ms = wall_ms();
  exit.outcome = "FAILED";
  exit.exit_code = exit_code;
  exit.message = message;
  exit.why = static_cast<uint32_t>(Why::kLaunch);
  last_word(exit);
  return false;
}

bool Shepherd::give_back(const std::string& host_fault) {
  StatusExit exit;
  exit.time_ms = wall_ms();
  exit.outcome = "PENDING";
  exit.message = host_fault;
  last_word(exit);
  return false;
}

bool Shepherd::run() {
  const bool readable = read_spec();
  if (readable && spec_.leased()) {
    guard_ = start_guarded(data_dir_, spec_);
    if (guard_ == 0) return fail("the host cannot create any more processes", 1);
  }
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  watch_signals();
  if (!readable)
    return fail("the worker's file " + job_dir_ + "/" + kSpecFile + " cannot be read", 1);
  prctl(PR_SET_NAME, ("xce-job-" + std::to_string(spec_.job.id)).c_str());
  open_control();
  const CgroupName name = cgroup_name(data_dir_, dir_name_, spec_);
  const uint32_t cpus = spec_.job.spec.step ? spec_.job_cpus : spec_.job.spec.cpus;
  const CgroupLimits limits{spec_.job.spec.memory_mb, spec_.limit_cpus ? cpus : 0,
                            spec_.max_processes, rules_against_gpus(spec_),
                            spec_.job_processors};
  cgroup_ = carryover_->cgroup_for(spec_, name, limits);
  if (!cgroup_->error().empty()) return give_back(cgroup_->error());
  if (spec_.must_isolate_gpus && !limits.closed_devices.empty() && !cgroup_->rules_devices())
    return give_back("cannot restrict the job to its own GPUs");
  started_.earlier_cpu_ms = own_cpu_ms();
  start_ms_ = now_ms();
  set_limit(spec_.job.spec.time_limit_s);
  if (measures()) look_at_ = start_ms_ + kLookMs;
  if (spec_.leased()) lease_look_at_ = start_ms_ + kLookMs;
  // A kill that has already arrived must prevent the start.
  pollfd arrived[2] = {{signal_fd_.get(), POLLIN, 0}, {control_fd_, POLLIN, 0}};
  start_ = std::make_unique<JobStart>(spec_, job_dir_, *cgroup_, poll(arrived, 2, 0) != 0);
  pid_ = start_->pid();
  if (pid_ == 0) return fail(start_->error(), start_->exit_code());
  while (!done() && !course_.stuck) {
    // A negative descriptor is passed over.
    pollfd fds[3] = {{signal_fd_.get(), POLLIN, 0}, {control_fd_, POLLIN, 0}, start_->events()};
    const int64_t deadline = next_deadline();
    const int64_t wait =
        deadline == kNever ? -1 : std::clamp<int64_t>(deadline - now_ms(), 0, 1000 * 1000);
    poll(fds, 3, static_cast<int>(wait));
    if (fds[0].revents != 0) read_signals();
    if (fds[1].revents != 0) read_orders();
    reap();
    look_at_start();
    on_time();
  }
  return finish();
}

void Shepherd::read_signals() {
  signalfd_siginfo info;
  while (read(signal_fd_.get(), &info, sizeof info) == sizeof info) {
    if (info.ssi_signo == SIGHUP && spec_.short_lease_ms() != 0) set_paused(true);  // see guard.cc
    if (info.ssi_signo != SIGTERM && info.ssi_signo != SIGINT) continue;
    // Somebody wants this shepherd to go: it takes the job along in good order.
    if (guard_ != 0 && getppid() != guard_) course_.lost = kGuardKilled;
    // Users' kills arrive as orders. A signal means that the host is going away.
    if (course_.lost == nullptr && !terminating_ && !main_ended_) course_.lost = kHostStopped;
    cause_ = StopCause::kHostLost;
    lost_host_ = spec_.host;
    abandon();
    kill_job(0);
  }
}

void Shepherd::look_at_start() {
  if (start_->fd() < 0) return;
  const JobStart::Step step = start_->look();
  course_.opened = start_->opened();
  switch (step) {
    case JobStart::Step::kOpening: return;
    case JobStart::Step::kAsks:
      if (!spec_.pam_service.empty())
        if (const auto job = descendants(pid_); !job.empty()) under_session_ = job.front();
      if (!terminating_) keep_leases();  // if this pauses the process, it starts when it resumes
      if (!terminating_) start_->allow();
      return;
    case JobStart::Step::kRuns: return record_start();
    case JobStart::Step::kFailed: return;  // it ends by itself
  }
}

// The time that the job took to start shows how busy the host is, and so how long a brief job may
// have to wait for a CPU.
void Shepherd::record_start() {
  // A brief job can have ended before its start is seen.
  const int64_t took_ms = (main_ended_ ? end_ms_ : now_ms()) - start_ms_;
  start_ms_ += took_ms;
  set_limit(spec_.job.spec.time_limit_s);
  publish_at_ = start_ms_ + std::min(kBriefMs + 4 * took_ms, kBriefUnderLoadMs);
  started_.shepherd_pid = guard_ != 0 ? guard_ : getpid();
  // Read once. A guard is the process that the earlier jobs had as their shepherd.
  static const uint64_t ticks = start_ticks(started_.shepherd_pid);
  static const std::string boot = boot_id();
  started_.shepherd_start_ticks = ticks;
  started_.boot_id = boot;
  started_.pid = pid_;
  started_.time_ms = wall_ms();
  started_.stdout_file = start_->stdout_file();
  started_.stderr_file = start_->stderr_file();
}

// The job is not brief. Only now can it become RUNNING, and get steps or orders other than kill.
void Shepherd::publish_start() {
  publish_at_ = kNever;
  if (started_.pid == 0) return;  // it still opens its files
  published_ = true;
  started_.start_ticks = start_ticks(pid_);
  write_status(encode_started(name_, started_));
  tell_worker();
}

int64_t Shepherd::next_deadline() const {
  return std::min({carryover_->next_due_ms(), publish_at_, warn_at_, limit_at_, kill_at_, sweep_at_,
                   give_up_at_, look_at_, lease_look_at_});
}

bool Shepherd::lease_ran_out() {
  if (!spec_.leased()) return false;
  const Lease lease =
      read_lease(data_dir_).value_or(Lease{lease_until_ms_, spec_.lease_epoch, confirmed_ms_});
  if (lease.epoch != spec_.lease_epoch) return true;  // it ran out, and another one began
  lease_until_ms_ = lease.until_ms;
  confirmed_ms_ = lease.confirmed_ms;
  return boot_ms() >= lease_until_ms_;
}

// Stops the job when its lease expires, also during a grace period. Pauses it while its short lease
// has expired.
void Shepherd::keep_leases() {
  if (!spec_.leased() || abandoned_) return;
  if (lease_ran_out()) {
    if (!terminating_ && !main_ended_) {
      course_.lost = kLeaseRanOut;
      cause_ = StopCause::kHostLost;
      lost_host_ = spec_.host;
    }
    abandon();
    if (!terminating_) terminate();
    return;
  }
  int64_t wait_ms = std::min(kLookMs, lease_until_ms_ - boot_ms());
  if (spec_.short_lease_ms() != 0) {
    // The worker orders its kills before it confirms the lease.
    if (paused_) read_orders();
    if (abandoned_) return;
    const int64_t left_ms = confirmed_ms_ + spec_.short_lease_ms() - boot_ms();
    set_paused(left_ms <= 0);
    wait_ms = paused_ ? kPausedLookMs : std::min(wait_ms, left_ms);
  }
  lease_look_at_ = now_ms() + wait_ms;
}

void Shepherd::set_paused(bool paused) {
  if (paused == paused_) return;
  paused_ = paused;
  if (paused || !suspended_ || terminating_) signal_tree(paused ? SIGSTOP : SIGCONT);
}

// "4 1 n2": see job_files.h.
void Shepherd::take_cause(const std::string& words) {
  std::istringstream in(words);
  uint32_t cause = 0, abandoned = 0;
  in >> cause >> abandoned >> lost_host_;
  cause_ = static_cast<StopCause>(cause);
  if (abandoned != 0) abandon();
}

// Cuts the grace period to the margin that the controllers allow before the next attempt. An
// expedited attempt has no such margin.
void Shepherd::abandon() {
  abandoned_ = true;
  lease_look_at_ = kNever;
  if (spec_.short_lease_ms() != 0) set_paused(true);
  if (kill_at_ != kNever)
    kill_at_ = std::min(kill_at_, now_ms() + (paused_ ? 0 : spec_.kill_wait_ms));
}

// Writes why the job is stopped to its error output, once.
void Shepherd::announce(StopCause cause) {
  if (std::exchange(announced_, true) || spec_.job.spec.step != nullptr || main_ended_) return;
  const time_t now = time(nullptr);
  tm local{};
  localtime_r(&now, &local);
  append_notice(spec_, start_->stderr_file(), stop_notice(spec_, cause, lost_host_, local));
}

// Whether limits are kept by looking, for want of control groups.
bool Shepherd::measures() const {
  return (spec_.job.spec.memory_mb != 0 && !cgroup_->limits_memory()) ||
         (spec_.max_processes != 0 && !cgroup_->limits_processes());
}

void Shepherd::measure() {
  const std::vector<pid_t> tree = descendants(getpid());
  TreeUsage usage = usage_of(tree);
  const uint64_t limit_kb = spec_.job.spec.memory_mb * 1024;
  const bool looks_over = spec_.job.spec.memory_mb != 0 && usage.memory_kb > limit_kb;
  if (looks_over) usage.memory_kb = std::min(usage.memory_kb, shared_memory_kb(tree));
  peak_memory_kb_ = std::max(peak_memory_kb_, usage.memory_kb);
  course_.over_memory = looks_over && usage.memory_kb > limit_kb;
  course_.over_processes = spec_.max_processes != 0 && usage.processes > spec_.max_processes;
  if (course_.over_memory || course_.over_processes) start_sweep();
}

void Shepherd::on_time() {
  if (now_ms() >= publish_at_ && !done()) {
    const int64_t latest_ms = start_ms_ + kBriefUnderLoadMs;
    if (now_ms() < latest_ms && waits_for_cpu(pid_, kBriefMs))
      publish_at_ = std::min(latest_ms, 2 * now_ms() - start_ms_);
    else
      publish_start();
  }
  carryover_->sync_results(now_ms());
  const int64_t now = now_ms();
  if (now >= warn_at_) {
    warn_at_ = kNever;
    warned_ = true;
    signal_part(spec_.job.spec.warn_signal, spec_.job.spec.options->warn_to);
  }
  if (now >= limit_at_) {
    limit_at_ = warn_at_ = kNever;
    if (!terminating_ && !main_ended_) {
      course_.timed_out = true;
      cause_ = StopCause::kTimeLimit;
      terminate();
    }
  }
  if (!done()) keep_leases();
  if (!terminating_ && !main_ended_ && now >= look_at_) {
    measure();
    look_at_ = now + kLookMs;
  }
  if (terminating_ || main_ended_) look_at_ = kNever;
  if (now_ms() >= kill_at_) start_sweep();
  if (now >= sweep_at_) {
    sweep_at_ = now + kSweepMs;
    signal_tree(SIGKILL);
  }
  if (now >= give_up_at_) course_.stuck = true;
}

// Whether a step's tasks had already ended when SIGKILL was sent. This is common, because a script
// that exits right after its last step ends the job, and that kills the job's steps.
bool Shepherd::ended_before_kill(int status) const {
  const JobSpec& spec = spec_.job.spec;
  const int code = WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
  return killed_outright_ && spec.step != nullptr && spec.options->launch == Launch::kTasks &&
         course_.opened && code != 128 + SIGKILL;
}

void Shepherd::reap() {
  for (;;) {
    int status = 0;
    rusage usage{};
    const pid_t pid = wait4(-1, &status, WNOHANG, &usage);
    if (pid == 0 || (pid < 0 && errno == EINTR)) break;
    if (pid < 0) {
      no_children_ = true;
      break;
    }
    children_cpu_us_ += cpu_us(usage);
    children_peak_kb_ = std::max<int64_t>(children_peak_kb_, usage.ru_maxrss);
    if (pid != pid_ || main_ended_) continue;
    main_ended_ = true;
    course_.wait_status = status;
    end_ms_ = now_ms();
    look_at_start();
    if (ended_before_kill(status)) course_.killed = false;
  }
  if (!main_ended_) return;
  limit_at_ = warn_at_ = kNever;
  // What the job left running ends with it; under a kill it may use the time it was given.
  if (!done() && kill_at_ == kNever && sweep_at_ == kNever) start_sweep();
}

void Shepherd::read_orders() {
  char buffer[512];
  for (ssize_t n; control_fd_ >= 0 && (n = read(control_fd_, buffer, sizeof buffer)) > 0;) {
    orders_.append(buffer, static_cast<size_t>(n));
  }
  for (size_t end; (end = orders_.find('\n')) != std::string::npos;) {
    obey(orders_.substr(0, end));
    orders_.erase(0, end + 1);
  }
}

void Shepherd::obey(const std::string& order) {
  if (order.compare(0, 6, "cause ") == 0) return take_cause(order.substr(6));
  if (main_ended_) {  // other processes of the job may still be in their grace period
    if (order == "kill 9") start_sweep();
    return;
  }
  uint32_t signal = 0, number = 0, to = 0;
  if (std::sscanf(order.c_str(), "kill %u %u %u", &signal, &number, &to) == 3) {
    if (number <= signals_) return;  // the worker has started anew and tells the last one again
    signals_ = number;
    course_.user_signal = signal;
    signal_part(signal, static_cast<SignalTo>(to));
  } else if (order.compare(0, 5, "kill ") == 0) {
    kill_job(signal);
  } else if (order.compare(0, 6, "limit ") == 0) {
    set_limit(static_cast<uint32_t>(std::strtoul(order.c_str() + 6, nullptr, 10)));
  } else if (order == "suspend") {
    set_suspended(true);
  } else if (order == "resume") {
    set_suspended(false);
  }
}

void Shepherd::kill_job(uint32_t signal) {
  if (main_ended_) return;
  if (signal == SIGKILL) {
    course_.killed = course_.killed || !course_.timed_out;
    if (!terminating_) killed_outright_ = true;
    if (cause_ != StopCause::kNone) announce(cause_);
    start_sweep();
  } else if (signal != 0) {
    course_.user_signal = signal;
    signal_tree(static_cast<int>(signal));
  } else if (!terminating_) {
    course_.killed = !course_.timed_out;
    terminate();
  }
}

// The steps of a job have shepherds of their own, which are told as well. Tasks without a script
// are one.
void Shepherd::signal_part(uint32_t signal, SignalTo to) {
  const JobSpec& spec = spec_.job.spec;
  if (is_ssh_step(spec_.job)) return;  // a signal for the application would end the logins
  if (to == SignalTo::kSteps && spec.step == nullptr && spec.options->launch != Launch::kTasks)
    return;
  if (to != SignalTo::kScript) return signal_tree(static_cast<int>(signal));
  if (paused_ && signal == SIGCONT) return;
  const pid_t script = under_session_ != 0 ? under_session_ : pid_;
  signal_process(script, static_cast<int>(signal), [&] { return is_of_job(script); });
}

// Counted from the job's start, also when it is changed later.
void Shepherd::set_limit(uint32_t seconds) {
  spec_.job.spec.time_limit_s = seconds;
  limit_at_ = warn_at_ = kNever;
  if (seconds == 0 || terminating_) return;
  limit_at_ = start_ms_ + int64_t{seconds} * 1000;
  if (spec_.job.spec.warn_signal == 0 || warned_) return;
  warn_at_ = std::max(start_ms_, limit_at_ - int64_t{spec_.job.spec.warn_before_s} * 1000);
}

void Shepherd::set_suspended(bool suspended) {
  if (terminating_ || suspended == suspended_) return;
  if (!published_) publish_start();
  suspended_ = suspended;
  signal_tree(suspended ? SIGSTOP : SIGCONT);
  write_status(encode_change(name_, {suspended, wall_ms()}));
  tell_worker();
}

void Shepherd::terminate() {
  announce(cause_);
  terminating_ = true;
  const int64_t abandoned_ms = paused_ ? 0 : spec_.kill_wait_ms;
  kill_at_ = now_ms() + (abandoned_ ? abandoned_ms : spec_.grace_ms());
  signal_tree(SIGTERM);
  signal_tree(SIGCONT);  // a stopped process would not notice
}

void Shepherd::start_sweep() {
  terminating_ = true;
  kill_at_ = kNever;
  cgroup_->kill_all();
  signal_tree(SIGKILL);
  if (sweep_at_ == kNever) {
    sweep_at_ = now_ms() + kSweepMs;
    give_up_at_ = now_ms() + kGiveUpMs;
  }
}

bool Shepherd::is_of_job(pid_t pid) const {
  if (descends_from(pid, getpid())) return true;
  const std::vector<pid_t> members = cgroup_->members();
  return std::find(members.begin(), members.end(), pid) != members.end();
}

// The process that holds the PAM session, and what its closing starts.
bool Shepherd::is_spared(pid_t pid) const {
  if (spec_.pam_service.empty() || now_ms() >= give_up_at_ - kGiveUpMs + kCloseMs) return false;
  return pid == pid_ ||
         (descends_from(pid, pid_) && pid != under_session_ && !descends_from(pid, under_session_));
}

// Every process of the job gets the signal once; the tree is read again until nobody new shows up,
// because it may grow meanwhile.
void Shepherd::signal_tree(int signal) {
  if (paused_ && signal == SIGCONT) return;
  std::vector<pid_t> signalled;
  for (int round = 0; round < 10; ++round) {
    bool fresh = false;
    std::vector<pid_t> tree = descendants(getpid());
    for (pid_t member : cgroup_->members()) {
      if (std::find(tree.begin(), tree.end(), member) == tree.end()) tree.push_back(member);
    }
    for (pid_t pid : tree) {
      if (std::find(signalled.begin(), signalled.end(), pid) != signalled.end()) continue;
      if (signal == SIGKILL && is_spared(pid)) continue;
      if (runs_in_container(spec_) && runtime_must_not_get(pid, signal)) continue;
      signal_process(pid, signal, [&] { return is_of_job(pid); });
      signalled.push_back(pid);
      fresh = true;
    }
    if (!fresh) break;
  }
}

bool Shepherd::finish() {
  if (!start_->error().empty() && !terminating_) {
    return start_->host_at_fault() ? give_back(start_->error())
                                   : fail(start_->error(), start_->exit_code());
  }
  StatusExit exit;
  exit.time_ms = wall_ms();
  if (end_ms_ == 0) end_ms_ = now_ms();
  tell_outcome(spec_, course_, *cgroup_, start_->stdout_file(), start_->stderr_file(), &exit);
  if (exit.why == static_cast<uint32_t>(Why::kMemory) && spec_.job.spec.step == nullptr)
    append_notice(spec_, start_->stderr_file(), memory_notice(spec_));
  const uint64_t cgroup_peak_kb = cgroup_->peak_memory_kb();
  exit.cpu_ms = static_cast<uint64_t>(children_cpu_us_ / 1000);
  exit.peak_memory_kb =
      std::max({static_cast<uint64_t>(children_peak_kb_), peak_memory_kb_, cgroup_peak_kb});
  exit.wall_ms = static_cast<uint64_t>(end_ms_ - start_ms_);
  // A leased job would run again if its result were lost, so that is always synced first.
  const bool continues = may_continue_ && !published_ && !terminating_ && !spec_.leased() &&
                         now_ms() - end_ms_ < kBriefUnderLoadMs;
  last_word(exit, /*sync=*/!continues);
  if (continues && exit.outcome == "COMPLETED")
    carryover_->keep_cgroup(spec_, cgroup_peak_kb, std::move(cgroup_));
  return continues;
}

// The control FIFO may serve another job as soon as this end is known.
void Shepherd::last_word(const StatusExit& exit, bool sync) {
  if (control_fd_ >= 0) close(control_fd_);
  control_fd_ = -1;
  const bool with_start = started_.pid != 0 && !published_;
  append_status((with_start ? encode_started(name_, started_) : "") + encode_exit(name_, exit));
  if (sync) fdatasync(status_fd_);
  tell_worker();
  if (!sync) carryover_->add_result(job_dir_, now_ms() + kUnsyncedMs);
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
         Shepherd(data_dir, job->dir_name, job->status.get(), &carryover, idle_queue >= 0).run()) {
    job.reset();
    prctl(PR_SET_NAME, "xce-idle");
    job = wait_for_assignment(idle_queue, kIdleMs);
    discard_stop_signals();
  }
  return 0;
}

}  // namespace xce::worker
