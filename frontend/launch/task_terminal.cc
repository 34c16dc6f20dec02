#include "frontend/launch/task_terminal.h"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>

#include "model/stream/stop_mark.h"

namespace xce::cli {
namespace {

std::atomic<int> told_fd{-1};
std::atomic<int> own_mark{0};  // see Shepherd::signal_beside_steps()

// Only what a signal handler may do.
void on_signal(int number, siginfo_t* info, void* /*context*/) {
  const int error = errno;
  const int mark = own_mark.load();
  if (mark != 0 && info->si_code == SI_QUEUE) {
    const int value = info->si_value.sival_int;
    if (number == SIGTERM && value == stream::kStopMark) number |= TaskSignals::kStops;
    if (value == mark) number |= TaskSignals::kStepsGetIt;
  }
  const auto byte = static_cast<uint8_t>(number);
  const ssize_t ignored = write(told_fd.load(), &byte, 1);
  (void)ignored;
  errno = error;
}

}  // namespace

TaskSignals::TaskSignals(const std::vector<int>& numbers, uint64_t job) {
  if (pipe2(ends_, O_CLOEXEC | O_NONBLOCK) != 0) return;  // then they do what they always do
  told_fd.store(ends_[1]);
  own_mark.store(static_cast<int>(job));
  struct sigaction action {};
  action.sa_sigaction = on_signal;
  action.sa_flags = SA_RESTART | SA_SIGINFO;
  sigemptyset(&action.sa_mask);
  for (const int number : numbers) {
    struct sigaction before {};
    sigaction(number, nullptr, &before);
    if (before.sa_handler == SIG_IGN) continue;
    sigaction(number, &action, nullptr);
    before_.emplace_back(number, before);
  }
}

TaskSignals::~TaskSignals() {
  for (const auto& [number, before] : before_) sigaction(number, &before, nullptr);
  told_fd.store(-1);
  for (const int fd : ends_)
    if (fd >= 0) close(fd);
}

std::vector<int> TaskSignals::take() {
  std::vector<int> out;
  for (uint8_t byte; read(ends_[0], &byte, 1) == 1;) out.push_back(byte);
  return out;
}

TerminalSize terminal_size() {
  winsize size{};
  if (ioctl(0, TIOCGWINSZ, &size) != 0 || size.ws_row == 0 || size.ws_col == 0) return {};
  return {size.ws_row, size.ws_col};
}

bool may_read_input() { return isatty(0) == 0 || tcgetpgrp(0) == getpgrp(); }

RawTerminal::RawTerminal() {
  if (tcgetattr(0, &before_) != 0) return;
  termios raw = before_;
  cfmakeraw(&raw);
  raw_ = tcsetattr(0, TCSADRAIN, &raw) == 0;
}

RawTerminal::~RawTerminal() {
  if (raw_) tcsetattr(0, TCSADRAIN, &before_);
}

}  // namespace xce::cli
