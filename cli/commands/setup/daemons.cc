#include "cli/commands/setup/daemons.h"

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "frontend/session/terminal.h"
#include "common/base/argv.h"
#include "common/base/status_macros.h"

namespace xce::cli {
namespace {

constexpr int kReadyMs = 30000, kStopMs = 20000;
constexpr int kShortLifeMs = 10000, kMostShortLives = 5;  // then it is not started again
constexpr int kPauseMs = 1000;                            // before it is
constexpr int kStepMs = 20;

}  // namespace

std::vector<std::string> path_folders() {
  const char* path = std::getenv("PATH");
  return absl::StrSplit(path == nullptr ? "" : path, ':', absl::SkipEmpty());
}

absl::StatusOr<std::string> find_program(const std::string& folder, const std::string& name) {
  char self[4096];
  const ssize_t size = readlink("/proc/self/exe", self, sizeof self);
  const std::string exe(self, size > 0 ? static_cast<size_t>(size) : 0);
  const std::string own = exe.substr(0, exe.rfind('/'));
  std::vector<std::string> places = {own, absl::StrCat(own, "/../", folder), own + "/../sbin",
                                     own + "/../libexec/xce"};
  for (const std::string& place : path_folders()) places.push_back(place);
  for (const std::string& place : places)
    if (const std::string found = absl::StrCat(place, "/", name); access(found.c_str(), X_OK) == 0)
      return found;
  return absl::NotFoundError(absl::StrCat("cannot find the program ", name, " next to ", exe,
                                          " or on PATH; install it, or build it with ./dev build"));
}

Daemons::Daemons() {
  sigemptyset(&signals_);
  sigaddset(&signals_, SIGCHLD);
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) {
    struct sigaction now {};
    sigaction(number, nullptr, &now);
    if (now.sa_handler != SIG_IGN) sigaddset(&signals_, number);  // nohup
  }
  sigprocmask(SIG_BLOCK, &signals_, nullptr);
}

Daemons::~Daemons() {
  for (const Daemon& daemon : daemons_)
    if (daemon.pid > 0) kill(daemon.pid, SIGKILL);
}

absl::Status Daemons::launch(Daemon* daemon) {
  const std::vector<char*> argv = argv_of(&daemon->argv);
  const pid_t parent = getpid(), pid = fork();
  if (pid < 0)
    return absl::FailedPreconditionError(
        absl::StrCat("cannot start the ", daemon->name, ": ", std::strerror(errno)));
  if (pid == 0) {
    prctl(PR_SET_PDEATHSIG, SIGTERM);
    if (getppid() != parent) _exit(1);
    setpgid(0, 0);  // Ctrl-C is for the parent, which stops its children in order
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, nullptr);
    execv(argv[0], argv.data());
    complain(absl::StrCat("cannot run ", argv[0], ": ", std::strerror(errno)));
    _exit(127);
  }
  daemon->pid = pid;
  daemon->started_ms = steady_ms();
  return absl::OkStatus();
}

std::string Daemons::how_it_ended(Daemon* daemon) {
  int status = 0;
  if (waitpid(daemon->pid, &status, WNOHANG) != daemon->pid) return "";
  daemon->pid = -1;
  last_exit_code_ = WIFEXITED(status) ? WEXITSTATUS(status) : -1;
  return WIFSIGNALED(status) ? absl::StrCat("on signal ", WTERMSIG(status))
                             : absl::StrCat("with exit code ", WEXITSTATUS(status));
}

absl::Status Daemons::start(std::string name, std::vector<std::string> argv,
                            const std::string& ready) {
  daemons_.push_back({std::move(name), std::move(argv)});
  Daemon& daemon = daemons_.back();
  if (!ready.empty()) unlink(ready.c_str());
  RETURN_IF_ERROR(launch(&daemon));
  while (!ready.empty() && access(ready.c_str(), F_OK) != 0) {
    if (const std::string how = how_it_ended(&daemon); !how.empty())
      return absl::FailedPreconditionError(absl::StrCat("the ", daemon.name, " exited ", how,
                                                        " during startup; see the messages above"));
    if (steady_ms() - daemon.started_ms > kReadyMs)
      return absl::FailedPreconditionError(
          absl::StrCat("the ", daemon.name, " is not ready after 30 s"));
    if (wait_signal(kStepMs) != 0) return absl::CancelledError("");
  }
  return absl::OkStatus();
}

int Daemons::wait_signal(int ms) {
  const long long end = steady_ms() + ms;
  while (true) {
    const long long left = end - steady_ms();
    const timespec wait{left > 0 ? left / 1000 : 0, left > 0 ? left % 1000 * 1000000 : 0};
    const int number = sigtimedwait(&signals_, nullptr, &wait);
    if (number == SIGCHLD) return 0;
    if (number > 0) return number;
    if (left <= 0) return 0;
  }
}

// A subreaper inherits children that it has not started.
void Daemons::reap_orphans() const {
  while (true) {
    siginfo_t ended{};
    if (waitid(P_ALL, 0, &ended, WEXITED | WNOHANG | WNOWAIT) != 0 || ended.si_pid == 0) return;
    const auto has_ended = [&](const Daemon& daemon) { return daemon.pid == ended.si_pid; };
    if (std::any_of(daemons_.begin(), daemons_.end(), has_ended)) return;
    waitpid(ended.si_pid, nullptr, 0);
  }
}

absl::StatusOr<int> Daemons::run(const std::set<int>& final_codes) {
  while (true) {
    if (const int number = wait_signal(kPauseMs); number != 0) return number;
    reap_orphans();
    for (Daemon& daemon : daemons_) {
      if (daemon.pid > 0) {
        const std::string how = how_it_ended(&daemon);
        if (how.empty()) continue;
        if (final_codes.count(last_exit_code_) != 0) return 0;
        const bool short_life = steady_ms() - daemon.started_ms < kShortLifeMs;
        daemon.short_lives = short_life ? daemon.short_lives + 1 : 0;
        if (daemon.short_lives > kMostShortLives)
          return absl::FailedPreconditionError(absl::StrCat("the ", daemon.name,
                                                            " keeps exiting (most recently ", how,
                                                            "); see the messages above"));
        complain(absl::StrCat("the ", daemon.name, " exited ", how, "; restarting it"));
      }
      if (daemon.short_lives > 1 && steady_ms() - daemon.started_ms < kPauseMs) continue;
      RETURN_IF_ERROR(launch(&daemon));
    }
  }
}

void Daemons::stop() {
  while (!daemons_.empty()) {
    Daemon& daemon = daemons_.back();
    const long long end = steady_ms() + kStopMs;
    if (daemon.pid > 0) kill(daemon.pid, SIGTERM);
    while (daemon.pid > 0 && how_it_ended(&daemon).empty()) {
      if (steady_ms() > end) kill(daemon.pid, SIGKILL);
      wait_signal(kStepMs);
    }
    daemons_.pop_back();
  }
}

}  // namespace xce::cli
