#include "worker/shepherd/user_setup.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <optional>
#include <string_view>

#include "common/base/argv.h"
#include "common/base/unique_fd.h"
#include "worker/shepherd/login_variables.h"
#include "worker/shepherd/mounts.h"

namespace xce::worker {
namespace {

constexpr std::chrono::seconds kLoginTimeout{120};
constexpr size_t kMaxLoginOutput = size_t{4} << 20;
// Profiles print greetings, and may leave processes behind that keep the pipe open.
constexpr std::string_view kLoginBegin = "XCE-ENVIRONMENT-BEGIN\n";
constexpr std::string_view kLoginEnd = "XCE-ENVIRONMENT-END\n";

std::vector<std::string>::iterator find_variable(std::vector<std::string>* env,
                                                 const std::string& name) {
  const std::string prefix = name + "=";
  return std::find_if(env->begin(), env->end(),
                      [&prefix](const std::string& entry) { return entry.rfind(prefix, 0) == 0; });
}

std::string variable_value(std::vector<std::string>* env, const std::string& name) {
  const auto found = find_variable(env, name);
  return found == env->end() ? "" : found->substr(name.size() + 1);
}

[[noreturn]] void exec_login_shell(const std::string& shell, std::vector<std::string>* job_env,
                                   int out) {
  std::vector<std::string> env = {"PATH=/usr/local/bin:/usr/bin:/bin"};
  for (const char* name : {"HOME", "USER", "LOGNAME", "SHELL"}) {
    if (const auto it = find_variable(job_env, name); it != job_env->end()) env.push_back(*it);
  }
  // A leading dash makes a login shell. Unlike -l, this also works in csh.
  std::vector<std::string> args = {
      "-" + shell.substr(shell.rfind('/') + 1), "-c",
      "echo XCE-ENVIRONMENT-BEGIN; /usr/bin/env -0; echo XCE-ENVIRONMENT-END"};
  const int null = open("/dev/null", O_RDWR | O_CLOEXEC);
  dup2(null, 0);
  dup2(out, 1);
  dup2(null, 2);
  if (chdir(variable_value(job_env, "HOME").c_str()) != 0) errno = 0;  // as login(1) does
  execve(shell.c_str(), argv_of(&args).data(), argv_of(&env).data());
  _exit(127);
}

// What the shell prints between the two marks.
std::optional<std::string> read_login_output(int in) {
  using Clock = std::chrono::steady_clock;
  const Clock::time_point end = Clock::now() + kLoginTimeout;
  std::string output;
  while (output.size() < kMaxLoginOutput) {
    const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(end - Clock::now());
    pollfd ready{in, POLLIN, 0};
    if (left.count() <= 0 || poll(&ready, 1, static_cast<int>(left.count())) == 0) break;
    char piece[65536];
    const ssize_t size = read(in, piece, sizeof piece);
    if (size <= 0) break;
    output.append(piece, static_cast<size_t>(size));
    const size_t first = output.find(kLoginBegin), last = output.rfind(kLoginEnd);
    if (last != std::string::npos && first < last) {
      return output.substr(first + kLoginBegin.size(), last - first - kLoginBegin.size());
    }
  }
  return std::nullopt;
}

std::optional<std::string> run_login_shell(const std::string& shell,
                                           std::vector<std::string>* env) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) return std::nullopt;
  const UniqueFd in(ends[0]);
  UniqueFd out(ends[1]);
  const pid_t pid = fork();
  if (pid == 0) exec_login_shell(shell, env, out.get());
  if (pid < 0) return std::nullopt;
  out.reset();
  std::optional<std::string> output = read_login_output(in.get());
  kill(pid, SIGKILL);
  waitpid(pid, nullptr, 0);
  return output;
}

}  // namespace

std::string add_login_environment(std::vector<std::string>* env) {
  std::string shell = variable_value(env, "SHELL");
  if (shell.empty()) shell = "/bin/sh";
  const std::optional<std::string> output = run_login_shell(shell, env);
  const bool has_path = find_variable(env, "PATH") != env->end();
  add_login_variables(output.value_or(""), env);
  const std::string commands = variable_value(env, "XCE_COMMANDS_DIR");
  if (!commands.empty()) env->erase(find_variable(env, "XCE_COMMANDS_DIR"));
  if (!has_path && !commands.empty()) {
    if (find_variable(env, "PATH") == env->end()) env->emplace_back("PATH=/usr/bin:/bin");
    find_variable(env, "PATH")->append(":" + commands);
  }
  if (output) return "";
  return "the job runs without its login environment: the login shell " + shell +
         " failed or did not finish within 120 s";
}

std::string prepare_tmpdir(std::vector<std::string>* env) {
  const std::string dir = variable_value(env, "TMPDIR");
  std::string warning;
  if (!dir.empty()) {
    if (mkdir(dir.c_str(), 0700) == 0) return "";
    if (errno == EEXIST && access((dir + "/.").c_str(), W_OK | X_OK) == 0) return "";
    warning = "cannot use TMPDIR " + dir + ": " + std::strerror(errno) + "; using /tmp";
  }
  if (const auto old = find_variable(env, "TMPDIR"); old != env->end()) env->erase(old);
  env->emplace_back("TMPDIR=/tmp");
  return warning;
}

void create_parent_dirs(const std::string& path) {
  const size_t last = path.rfind('/');
  if (last == std::string::npos || access(path.substr(0, last + 1).c_str(), F_OK) == 0) return;
  if (!missing_mount(path).empty()) return;  // the output must not end up below the mount point
  for (size_t slash = path.find('/', 1); slash <= last; slash = path.find('/', slash + 1)) {
    mkdir(path.substr(0, slash).c_str(), 0777);
  }
}

}  // namespace xce::worker
