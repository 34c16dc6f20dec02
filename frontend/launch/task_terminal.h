// This process's signals and terminal while tasks run elsewhere. Both are as before when these
// objects are gone. For the main thread, one of each at a time.
#ifndef XCE_FRONTEND_LAUNCH_TASK_TERMINAL_H_
#define XCE_FRONTEND_LAUNCH_TASK_TERMINAL_H_

#include <signal.h>
#include <termios.h>

#include <cstdint>
#include <utility>
#include <vector>

namespace xce::cli {

// Signals are read instead of ending this process. Those that it ignores stay ignored.
class TaskSignals {
 public:
  // take() adds this to a signal that the shepherd of `job` has marked: the job's steps get it too.
  static constexpr int kStepsGetIt = 0x80;
  // With a `job`, it adds this to the SIGTERM of any other stop (model/stream/stop_mark.h).
  static constexpr int kStops = 0x40;
  static constexpr int without_marks(int taken) { return taken & ~(kStepsGetIt | kStops); }

  explicit TaskSignals(const std::vector<int>& numbers, uint64_t job = 0);
  ~TaskSignals();
  TaskSignals(const TaskSignals&) = delete;
  TaskSignals& operator=(const TaskSignals&) = delete;

  int fd() const { return ends_[0]; }  // readable when one has come
  std::vector<int> take();

 private:
  int ends_[2] = {-1, -1};
  std::vector<std::pair<int, struct sigaction>> before_;
};

struct TerminalSize {
  unsigned rows = 24, columns = 80;
};
// Of the terminal on standard input, or these numbers.
TerminalSize terminal_size();
// Standard input may be read now: it is no terminal, or this process is in its foreground.
bool may_read_input();

// The terminal on standard input, if it is one, passes each key on as it is: also Ctrl-C and Ctrl-Z.
class RawTerminal {
 public:
  RawTerminal();
  ~RawTerminal();
  RawTerminal(const RawTerminal&) = delete;
  RawTerminal& operator=(const RawTerminal&) = delete;

 private:
  bool raw_ = false;
  termios before_{};
};

}  // namespace xce::cli

#endif  // XCE_FRONTEND_LAUNCH_TASK_TERMINAL_H_
