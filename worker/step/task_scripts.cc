#include "worker/step/task_scripts.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "common/base/new_file.h"

namespace xce::worker {
namespace {

constexpr size_t kMaxPrologOutput = size_t{1} << 20;
constexpr std::chrono::seconds kTaskEpilogLimit{5};

[[noreturn]] void fail_task(const std::string& message) {
  write_all(2, absl::StrCat("xce_step: ", message, "\n"));
  _exit(1);
}

int wait_for_child(pid_t pid) {
  int status = 0;
  while (waitpid(pid, &status, 0) < 0 && errno == EINTR) continue;
  return status;
}

// Starts a script without input. `out` is its output, or -1 for none.
pid_t start_script(const std::string& program, int out) {
  const pid_t pid = fork();
  if (pid < 0) fail_task(absl::StrCat("cannot start ", program, ": ", std::strerror(errno)));
  if (pid > 0) return pid;
  if (out < 0) setpgid(0, 0);  // so that run_task_epilog() can kill what it starts
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
  const int null = open("/dev/null", O_RDWR | O_CLOEXEC);
  dup2(null, 0);
  dup2(out < 0 ? null : out, 1);
  execl(program.c_str(), program.c_str(), nullptr);
  if (errno == ENOENT) execlp(program.c_str(), program.c_str(), nullptr);
  fail_task(absl::StrCat("cannot run ", program, ": ", std::strerror(errno)));
}

void apply_prolog_line(absl::string_view line) {
  line = absl::StripLeadingAsciiWhitespace(line);
  if (absl::ConsumePrefix(&line, "print ")) {
    write_all(1, absl::StrCat(absl::StripLeadingAsciiWhitespace(line), "\n"));
  } else if (absl::ConsumePrefix(&line, "unset ")) {
    unsetenv(std::string(absl::StripAsciiWhitespace(line)).c_str());
  } else if (absl::ConsumePrefix(&line, "export ") && absl::StrContains(line, '=')) {
    const size_t equals = line.find('=');
    setenv(std::string(absl::StripAsciiWhitespace(line.substr(0, equals))).c_str(),
           std::string(line.substr(equals + 1)).c_str(), 1);
  }
}

// SIGCHLD must be blocked.
void run_task_epilog(const std::string& program) {
  const pid_t pid = start_script(program, -1);
  const auto deadline = std::chrono::steady_clock::now() + kTaskEpilogLimit;
  sigset_t child;
  sigemptyset(&child);
  sigaddset(&child, SIGCHLD);
  int status = 0;
  bool late = false;
  while (waitpid(pid, &status, WNOHANG) == 0) {
    late = std::chrono::steady_clock::now() >= deadline;
    if (late) kill(-pid, SIGKILL);
    const timespec pause{0, 100'000'000};
    sigtimedwait(&child, nullptr, &pause);
  }
  if (status == 0) return;
  write_all(2, absl::StrCat("xce_step: error: TaskEpilog failed status=", status,
                            late ? " (it exceeded its time limit)\n" : "\n"));
}

}  // namespace

void run_task_prolog(const std::string& program) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) fail_task("cannot create a pipe for the task prolog");
  const pid_t pid = start_script(program, ends[1]);
  close(ends[1]);
  std::string output;
  char piece[4096];
  for (ssize_t size = 0; (size = read(ends[0], piece, sizeof piece)) > 0;) {
    output.append(piece, static_cast<size_t>(size));
    if (output.size() > kMaxPrologOutput) fail_task("the task prolog printed more than 1 MiB");
  }
  close(ends[0]);
  if (wait_for_child(pid) != 0) fail_task(absl::StrCat("the task prolog ", program, " failed"));
  for (const absl::string_view line : absl::StrSplit(output, '\n')) apply_prolog_line(line);
}

void fork_for_task_epilog(const std::string& program) {
  // Signals to the task's process group are meant for the task.
  sigset_t all, before;
  sigfillset(&all);
  sigprocmask(SIG_SETMASK, &all, &before);
  const pid_t task = fork();
  if (task < 0) fail_task(absl::StrCat("cannot start the task: ", std::strerror(errno)));
  if (task == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    sigprocmask(SIG_SETMASK, &before, nullptr);
    return;
  }
  const int status = wait_for_child(task);
  run_task_epilog(program);
  if (WIFEXITED(status)) _exit(WEXITSTATUS(status));
  prctl(PR_SET_DUMPABLE, 0);
  sigdelset(&all, WTERMSIG(status));
  signal(WTERMSIG(status), SIG_DFL);
  sigprocmask(SIG_SETMASK, &all, nullptr);
  raise(WTERMSIG(status));
  _exit(128 + WTERMSIG(status));
}

}  // namespace xce::worker
