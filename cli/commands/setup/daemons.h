// Daemons that a command keeps running as its children: started, started again when they end, and
// stopped in order. They write to this terminal. I/O; main thread.
#ifndef XCE_CLI_COMMANDS_SETUP_DAEMONS_H_
#define XCE_CLI_COMMANDS_SETUP_DAEMONS_H_

#include <sys/types.h>

#include <csignal>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace xce::cli {

std::vector<std::string> path_folders();  // of PATH

// The path of a program of XCE: beside this one or in `folder` of its build, where it is installed,
// or on PATH. NotFound names the places.
absl::StatusOr<std::string> find_program(const std::string& folder, const std::string& name);

class Daemons {
 public:
  // Blocks SIGCHLD and those signals that end a command, unless they are ignored: wait_signal()
  // gives them.
  Daemons();
  // Kills what still runs.
  ~Daemons();
  Daemons(const Daemons&) = delete;
  Daemons& operator=(const Daemons&) = delete;

  // Starts one more, and waits until it has made the file `ready`, unless that is empty.
  // FailedPrecondition: it ended before, or is not ready after 30 s; Cancelled: a signal came.
  absl::Status start(std::string name, std::vector<std::string> argv, const std::string& ready);
  // Starts again those that end, until a signal comes, which it returns. FailedPrecondition: one
  // ends again and again. Returns 0 if one exits with one of `final_codes`.
  absl::StatusOr<int> run(const std::set<int>& final_codes = {});
  // Of the daemon that ended last; -1 if a signal ended it.
  int last_exit_code() const { return last_exit_code_; }
  // The next signal that ends a command. 0: there was none within `ms`, or a daemon has ended.
  int wait_signal(int ms);
  // SIGTERM to each, the last one first, and after 20 s SIGKILL.
  void stop();

 private:
  struct Daemon {
    std::string name;  // for people
    std::vector<std::string> argv;
    pid_t pid = -1;
    long long started_ms = 0;
    int short_lives = 0;  // one after the other
  };
  static absl::Status launch(Daemon* daemon);
  std::string how_it_ended(Daemon* daemon);  // "": it runs
  void reap_orphans() const;

  sigset_t signals_;
  std::vector<Daemon> daemons_;
  int last_exit_code_ = -1;
};

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_SETUP_DAEMONS_H_
