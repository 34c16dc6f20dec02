#include "worker/shepherd/guard.h"

#include <errno.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <set>

#include "worker/common/process_tree.h"
#include "worker/lifecycle/guarding.h"
#include "worker/shepherd/lease.h"
#include "worker/shepherd/system_clocks.h"

namespace xce::worker {
namespace {

constexpr int kGiveUpRounds = 3000;  // of KILL, 10 ms each: processes stuck in the kernel
constexpr int kForkRounds = 10;      // a process may fork just before it gets a signal

// Another name than the launcher's and the shepherds', also as the command line: nobody who kills
// these by name, kills this one with them.
void take_name(const std::string& name) {
  prctl(PR_SET_NAME, name.c_str());
  const size_t room = read_small_file("/proc/self/cmdline").size();
  if (room == 0) return;
  std::memset(program_invocation_name, 0, room);
  std::memcpy(program_invocation_name, name.data(), std::min(name.size(), room - 1));
}

// What the job's processes were children of is dead, so they are this process's.
void kill_all_below() {
  for (int round = 0; round < kGiveUpRounds; ++round) {
    for (const pid_t pid : descendants(getpid()))
      signal_process(pid, SIGKILL, [pid] { return descends_from(pid, getpid()); });
    pid_t ended;
    while ((ended = waitpid(-1, nullptr, WNOHANG)) > 0) continue;
    if (ended < 0 && errno == ECHILD) return;
    usleep(10000);
  }
}

class LocalShepherd final : public GuardedShepherd {
 public:
  LocalShepherd(const LeaseReader& lease, pid_t pid, const sigset_t& signals)
      : lease_(lease), pid_(pid), signals_(signals) {}

  bool wait_for_signal(int64_t timeout_ms) override {
    const timespec timeout{timeout_ms / 1000, timeout_ms % 1000 * 1000000};
    const int signal = sigtimedwait(&signals_, nullptr, &timeout);
    return signal == SIGTERM || signal == SIGINT;
  }
  std::optional<Lease> read_lease() override { return lease_.read(); }
  void signal_shepherd(Signal signal) override {
    kill(pid_, signal == Signal::kHangup ? SIGHUP : signal == Signal::kKill ? SIGKILL : SIGTERM);
  }
  void signal_job(uint32_t signal) override {
    std::set<pid_t> signalled;
    for (int round = 0; round < kForkRounds; ++round) {
      const size_t before = signalled.size();
      for (const pid_t pid : descendants(pid_)) {
        if (signalled.insert(pid).second)
          signal_process(pid, static_cast<int>(signal), [&] { return descends_from(pid, pid_); });
      }
      if (signalled.size() == before) return;
    }
  }
  std::optional<End> reap_shepherd() override {
    int status = 0;
    if (waitpid(pid_, &status, WNOHANG) != pid_) return std::nullopt;
    return End{!WIFEXITED(status), WEXITSTATUS(status)};
  }
  void kill_inherited() override { kill_all_below(); }

 private:
  const LeaseReader& lease_;
  const pid_t pid_;
  const sigset_t signals_;
};

[[noreturn]] void guard(const LeaseReader& lease, const ShepherdSpec& spec, pid_t pid,
                        const sigset_t& signals) {
  take_name("xce-guard-" + std::to_string(spec.job.id));
  LocalShepherd shepherd(lease, pid, signals);
  _exit(guard_shepherd(spec, &shepherd, SystemClocks()));
}

}  // namespace

pid_t start_guarded(const LeaseReader& lease, const ShepherdSpec& spec) {
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  signal(SIGCHLD, SIG_DFL);
  sigset_t signals;
  sigemptyset(&signals);
  for (int sig : {SIGCHLD, SIGTERM, SIGINT, SIGHUP, SIGPIPE}) sigaddset(&signals, sig);
  sigprocmask(SIG_SETMASK, &signals, nullptr);
  const pid_t self = getpid(), shepherd = fork();
  if (shepherd > 0) guard(lease, spec, shepherd, signals);
  if (shepherd < 0) return 0;
  prctl(PR_SET_PDEATHSIG, SIGTERM);
  if (getppid() != self) raise(SIGTERM);  // it is blocked, and read by the shepherd later
  return self;
}

}  // namespace xce::worker
