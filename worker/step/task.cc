#include "worker/step/task.h"

#include <fcntl.h>
#include <pty.h>
#include <sched.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <utility>

#include "common/base/new_file.h"
#include "common/base/resource_limits.h"
#include "model/stream/messages.h"
#include "worker/container/container_signals.h"
#include "worker/step/pmi2.h"
#include "worker/step/task_scripts.h"

namespace xce::worker {
namespace {

constexpr char kEndOfInput = 4;  // Ctrl-D

void drop(int* fd) {
  if (*fd >= 0) close(*fd);
  *fd = -1;
}

// A pipe of which this process keeps the end `kept` (0 reads, 1 writes).
bool make_pipe(int kept, int* mine, int* task) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) return false;
  *mine = ends[kept];
  *task = ends[1 - kept];
  fcntl(*mine, F_SETFL, O_NONBLOCK);
  return true;
}

bool bind_to(const std::vector<uint32_t>& cores) {
  if (cores.empty()) return true;
  const size_t count = *std::max_element(cores.begin(), cores.end()) + 1;
  cpu_set_t* set = CPU_ALLOC(count);
  const size_t size = CPU_ALLOC_SIZE(count);
  CPU_ZERO_S(size, set);
  for (const uint32_t core : cores) CPU_SET_S(core, size, set);
  const bool bound = sched_setaffinity(0, size, set) == 0;  // where it may not, it runs anywhere
  CPU_FREE(set);
  return bound;
}

}  // namespace

Task::~Task() {
  if (terminal_) err_ = in_ = -1;  // all are out_
  for (int* fd : {&in_, &out_, &err_, &pmi_}) drop(fd);
}

int Task::start(const Plan& plan, size_t task, bool piped, std::vector<std::string> more) {
  const bool waited_for = plan.meeting.has_value();
  terminal_ = plan.pty && plan.ranks()[task] == 0;
  int in = -1, out = -1, err = -1, pmi = -1, pmi_ends[2];
  bool made = true;
  if (terminal_) {
    const winsize size{static_cast<uint16_t>(plan.rows), static_cast<uint16_t>(plan.columns), 0, 0};
    made = openpty(&out_, &out, nullptr, nullptr, &size) == 0;
    if (made) {
      fcntl(out_, F_SETFD, FD_CLOEXEC);
      fcntl(out, F_SETFD, FD_CLOEXEC);
      fcntl(out_, F_SETFL, O_NONBLOCK);
      in_ = out_;
      in = err = out;
    }
  } else {
    if (waited_for) made = make_pipe(1, &in_, &in);
    if (piped) made = made && make_pipe(0, &out_, &out) && make_pipe(0, &err_, &err);
  }
  if (made && plan.mpi == Plan::kPmi) {
    made = socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pmi_ends) == 0;
    if (made) {
      pmi_ = pmi_ends[0];
      pmi = pmi_ends[1];
      fcntl(pmi_, F_SETFL, O_NONBLOCK);
    }
  }
  const pid_t self = getpid(), pid = made ? fork() : -1;
  if (pid == 0) run(plan, task, self, {in, out, err}, pmi, &more);
  const int error = pid < 0 ? errno : 0;
  if (terminal_) in = err = -1;
  for (int* fd : {&in, &out, &err, &pmi}) drop(fd);
  if (pid < 0) return error;
  pid_ = pid;
  has_group_ = waited_for;
  // The task does the same: either may come first.
  if (has_group_ && !terminal_) setpgid(pid, pid);
  return 0;
}

void Task::run(const Plan& plan, size_t task, pid_t parent, const std::array<int, 3>& files,
               int pmi, std::vector<std::string>* more) const {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (getppid() != parent) _exit(127);
  if (terminal_) {
    setsid();
    ioctl(files[0], TIOCSCTTY, 0);
  } else if (plan.meeting) {
    setpgid(0, 0);
  }
  for (int fd = 0; fd < 3; ++fd)
    if (files[fd] >= 0) dup2(files[fd], fd);
  for (const char* name : kOwnVariables) unsetenv(name);
  for (const auto& [name, value] : settings_of(plan, ::getenv, task)) {
    setenv(name.c_str(), value.c_str(), 1);
    const std::string in_container = "APPTAINERENV_" + name;  // has the step's value, if it is set
    if (getenv(in_container.c_str()) != nullptr) setenv(in_container.c_str(), value.c_str(), 1);
  }
  for (std::string& variable : *more) putenv(variable.data());
  if (plan.slurm) setenv("SLURM_TASK_PID", std::to_string(getpid()).c_str(), 1);
  if (pmi >= 0) {
    fcntl(pmi, F_SETFD, 0);
    setenv("PMI_FD", std::to_string(pmi).c_str(), 1);
    setenv("PMI_RANK", std::to_string(plan.ranks()[task]).c_str(), 1);
    setenv("PMI_SIZE", std::to_string(plan.layout.tasks()).c_str(), 1);
  }
  if (!bind_to(cores_of(plan, task)) && plan.cpu_binding.is_list())
    write_all(2,
              "xce_step: warning: ignoring --cpu-bind because the listed CPUs are not available to "
              "this task\n");
  std::vector<char*> arguments;
  for (const std::string& word : plan.command) arguments.push_back(const_cast<char*>(word.c_str()));
  arguments.push_back(nullptr);
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
  if (!plan.prolog.empty()) run_task_prolog(plan.prolog);
  if (!plan.epilog.empty()) fork_for_task_epilog(plan.epilog);
  apply_resource_limits(plan.limits);
  for (int tries = 0; tries < 50; ++tries) {
    execvp(arguments[0], arguments.data());
    // Slurm also looks in the working directory.
    if (errno == ENOENT && plan.slurm) execv(arguments[0], arguments.data());
    if (errno != ETXTBSY) break;  // a writer of the script is still about to close it
    usleep(2000);
  }
  const int error = errno;
  const std::string words = "xce_step: cannot run " + plan.command[0] + " on host " +
                            plan.hosts[plan.place] + ": " + std::strerror(error) + "\n";
  const ssize_t ignored = write(2, words.data(), words.size());
  (void)ignored;
  _exit(plan.slurm ? error : error == ENOENT ? 127 : 126);  // each as its users know it
}

void Task::signal(int number) const {
  if (has_ended()) return;
  if (has_group_) return signal_group_once(pid_, number);
  kill(pid_, number);
}

void Task::resize(uint32_t rows, uint32_t columns) const {
  const winsize size{static_cast<uint16_t>(rows), static_cast<uint16_t>(columns), 0, 0};
  if (terminal_ && out_ >= 0) ioctl(out_, TIOCSWINSZ, &size);
}

void Task::give(Bytes input) {
  if (in_ < 0) return;
  input_.push_back(std::move(input));
  write_input();
}

void Task::write_input() {
  while (!input_.empty() && in_ >= 0) {
    const std::string end(1, kEndOfInput);
    const std::string& text = input_.front()->empty() && terminal_ ? end : *input_.front();
    const ssize_t n = text.empty() ? 0 : write(in_, text.data() + written_, text.size() - written_);
    if (n < 0 && errno == EINTR) continue;
    if (n < 0 && errno == EAGAIN) return;
    if (text.empty() || n < 0) {  // that was all, or it reads no more
      input_.clear();
      written_ = 0;
      if (!terminal_) drop(&in_);
      return;
    }
    written_ += static_cast<size_t>(n);
    if (written_ < text.size()) continue;
    written_ = 0;
    input_.pop_front();
  }
}

bool Task::read_output(uint32_t stream, const Take& take) {
  int* const fd = stream == 1 ? &out_ : &err_;
  if (*fd < 0) return false;
  char buffer[stream::kPiece];
  const ssize_t n = read(*fd, buffer, sizeof buffer);
  if (n > 0) take(stream, {buffer, static_cast<size_t>(n)});
  if (n > 0 || (n < 0 && errno == EINTR)) return true;
  if (n < 0 && errno == EAGAIN) return false;
  drop(fd);  // of a terminal: EIO, nobody has it open any more
  if (terminal_) in_ = -1;
  return false;
}

std::vector<std::string> Task::read_pmi() {
  std::vector<std::string> messages;
  char buffer[kMaxPmiMessageBytes];
  const ssize_t n = read(pmi_, buffer, sizeof buffer);
  if (n < 0 && (errno == EAGAIN || errno == EINTR)) return messages;
  if (n > 0) pmi_input_.append(buffer, static_cast<size_t>(n));
  std::string_view rest = pmi_input_;
  while (const auto message = take_pmi_message(&rest)) messages.emplace_back(*message);
  pmi_input_.erase(0, pmi_input_.size() - rest.size());
  if (n <= 0 || pmi_input_.size() > kMaxPmiMessageBytes) drop(&pmi_);
  return messages;
}

// It has asked for this answer, so that there is room for it.
void Task::write_pmi(const std::string& answer) const {
  if (pmi_ >= 0) send(pmi_, answer.data(), answer.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
}

void Task::ended(int status) {
  pid_ = 0;
  status_ = status;
  input_.clear();
  written_ = 0;
}

}  // namespace xce::worker
