#include "common/base/site_program.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <map>
#include <mutex>
#include <tuple>
#include <utility>

#include "common/base/argv.h"

namespace xce {
namespace {

using Clock = std::chrono::steady_clock;
constexpr size_t kMaxOutput = 64 << 10;
constexpr size_t kMaxLine = 200;
constexpr int kLookMs = 20;                   // between two looks whether it has ended
constexpr std::chrono::seconds kStuckFor{5};  // killed, and in the kernel still

// Between fork and exec of a process with threads: system calls only.
[[noreturn]] void become(char* const* args, char* const* env, int input, int output, int errors) {
  setsid();
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  for (int sig = 1; sig < NSIG; ++sig) signal(sig, SIG_DFL);
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
  dup2(input, 0);
  dup2(output, 1);
  dup2(errors, 2);
  execve(args[0], args, env);
  const char* const why = strerrordesc_np(errno);
  if (write(2, why, strlen(why)) < 0) _exit(126);
  _exit(127);
}

// Starts `args` while sharing this process's memory until the exec. All signals are blocked meanwhile,
// so that no handler runs in the child.
pid_t start_sharing(char* const* args, char* const* env, int input, int output) {
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  const pid_t pid = vfork();                         // NOLINT
  if (pid == 0) become(args, env, input, output, 2);  // NOLINT: it makes only system calls
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return pid;
}

// Keeps the beginning of a filter's output, and the end of any other.
void take_output(int fd, bool is_filter, std::string* output) {
  char buffer[4096];
  ssize_t n = 0;
  // Bounded, so that a program that writes without a pause still meets its deadline.
  for (int reads = 0; reads < 256 && (n = read(fd, buffer, sizeof buffer)) > 0; ++reads) {
    output->append(buffer, static_cast<size_t>(n));
    if (is_filter)
      output->resize(std::min(output->size(), kMaxFilterOutputBytes + 1));
    else if (output->size() > 2 * kMaxOutput)
      output->erase(0, output->size() - kMaxOutput);
  }
}

std::string last_line(std::string text) {
  while (!text.empty() && text.back() <= ' ') text.pop_back();
  text.erase(0, text.rfind('\n') + 1);  // npos + 1 is 0
  std::replace_if(
      text.begin(), text.end(), [](unsigned char c) { return c < ' '; }, ' ');
  return text.substr(0, kMaxLine);
}

std::string words_for(int status) {
  if (WIFSIGNALED(status)) return "was killed by signal " + std::to_string(WTERMSIG(status));
  return "ended with " + std::to_string(WEXITSTATUS(status));
}

// Children that SIGKILL did not end. The same command would get stuck in the same place, so it is
// not started again until its process is gone.
class StuckPrograms {
 public:
  using Words = std::vector<std::string>;

  // Never destroyed, because detached threads use it.
  static StuckPrograms& of_process() {
    static auto* const programs = new StuckPrograms;
    return *programs;
  }

  void add(pid_t pid, const Words& args, const Words& env, const std::string& input) {
    const std::lock_guard<std::mutex> lock(mutex_);
    commands_[pid] = {args, env, input};
  }

  // Reaps those that have ended. Returns the process of this command, or 0.
  pid_t find(const Words& args, const Words& env, const std::string& input) {
    const std::lock_guard<std::mutex> lock(mutex_);
    pid_t found = 0;
    for (auto it = commands_.begin(); it != commands_.end();) {
      const bool ended = waitpid(it->first, nullptr, WNOHANG) != 0;
      if (!ended && it->second == std::tie(args, env, input)) found = it->first;
      it = ended ? commands_.erase(it) : std::next(it);
    }
    return found;
  }

 private:
  std::mutex mutex_;
  std::map<pid_t, std::tuple<Words, Words, std::string>> commands_;
};

ProgramEnd run_to_end(std::vector<std::string> args, bool is_filter, const std::string& input,
                      std::vector<std::string> env, std::chrono::milliseconds limit,
                      const std::atomic<bool>* stop,
                      const std::function<void(int pid)>& on_start = nullptr) {
  ProgramEnd end;
  const std::string path = args[0];
  // vfork waits for the exec, so that must be of a local file: `path` may be on a server that hangs.
  if (is_filter) args.insert(args.begin(), {"/bin/sh", "-c", R"(exec "$0" "$@")"});
  if (const pid_t earlier = StuckPrograms::of_process().find(args, env, input); earlier != 0) {
    end.failure =
        path + " timed out, and its process " + std::to_string(earlier) + " cannot be killed";
    return end;
  }
  const std::vector<char*> argv = argv_of(&args), envp = argv_of(&env);
  const int in = memfd_create("input", MFD_CLOEXEC);
  int output[2];
  if (in < 0 || pwrite(in, input.data(), input.size(), 0) != static_cast<ssize_t>(input.size()) ||
      pipe2(output, O_CLOEXEC | O_NONBLOCK) != 0) {
    end.failure = path + " cannot be run: " + strerror(errno);
    if (in >= 0) close(in);
    return end;
  }
  fcntl(output[1], F_SETFL, 0);  // the program's end waits for room
  const pid_t pid = is_filter ? start_sharing(argv.data(), envp.data(), in, output[1]) : fork();
  if (pid == 0) become(argv.data(), envp.data(), in, output[1], output[1]);
  const int fork_error = errno;
  close(in);
  close(output[1]);
  if (pid > 0 && on_start) on_start(pid);
  const Clock::time_point until = Clock::now() + limit;
  int status = 0;
  bool killed = false, stuck = false;
  while (pid > 0 && !stuck && waitpid(pid, &status, WNOHANG) == 0) {
    const bool over = Clock::now() >= until || (stop != nullptr && *stop);
    if (over) {
      kill(-pid, SIGKILL);
      killed = true;
      stuck = Clock::now() >= until + kStuckFor;
    }
    pollfd said{output[0], POLLIN, 0};
    // A pipe that was closed on the other side is always ready.
    if (poll(&said, 1, kLookMs) > 0 && (said.revents & POLLIN) == 0) poll(nullptr, 0, 1);
    take_output(output[0], is_filter, &end.output);
  }
  take_output(output[0], is_filter, &end.output);
  close(output[0]);
  if (stuck) StuckPrograms::of_process().add(pid, args, env, input);
  if (!is_filter && end.output.size() > kMaxOutput)
    end.output.erase(0, end.output.size() - kMaxOutput);
  if (pid > 0 && !killed && WIFEXITED(status)) end.exit_code = WEXITSTATUS(status);
  if (pid < 0) {
    end.failure = path + " cannot be run: " + strerror(fork_error);
  } else if (killed) {
    end.failure = path + " timed out after " + std::to_string(limit.count() / 1000) + " s";
  } else if (status != 0) {
    end.failure = path + " " + words_for(status);
  }
  const std::string line = last_line(end.output);
  if (!end.failure.empty() && !line.empty()) end.failure += ": " + line;
  return end;
}

}  // namespace

ProgramEnd run_site_program(const std::string& path, std::vector<std::string> env,
                            std::chrono::milliseconds limit, const std::atomic<bool>* stop,
                            const std::function<void(int pid)>& on_start) {
  return run_to_end({path}, /*is_filter=*/false, "", std::move(env), limit, stop, on_start);
}

ProgramEnd run_site_command(std::vector<std::string> args, const std::string& input,
                            std::vector<std::string> env, std::chrono::milliseconds limit,
                            const std::atomic<bool>* stop) {
  return run_to_end(std::move(args), /*is_filter=*/false, input, std::move(env), limit, stop);
}

ProgramEnd run_site_filter(const std::string& path, const std::string& input,
                           std::vector<std::string> env, std::chrono::milliseconds limit,
                           const std::atomic<bool>* stop, const std::vector<std::string>& args) {
  std::vector<std::string> command = args;
  command.insert(command.begin(), path);
  return run_to_end(std::move(command), /*is_filter=*/true, input, std::move(env), limit, stop);
}

}  // namespace xce
