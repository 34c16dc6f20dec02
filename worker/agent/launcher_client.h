// The worker's side of the launcher process: starts it, asks it for shepherds, starts it again
// should it die. Not thread safe: the supervisor's loop owns it.
#ifndef XCE_WORKER_AGENT_LAUNCHER_CLIENT_H_
#define XCE_WORKER_AGENT_LAUNCHER_CLIENT_H_

#include <sys/types.h>

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "worker/lifecycle/job_host.h"

namespace xce::worker {

class LauncherClient {
 public:
  using Answer = LaunchAnswer;

  // `binary`: path of xce_shepherd. `cgroups`: directories that the launcher is moved into.
  LauncherClient(std::string binary, std::string data_dir, std::vector<std::string> cgroups)
      : binary_(std::move(binary)), data_dir_(std::move(data_dir)), cgroups_(std::move(cgroups)) {}
  ~LauncherClient();

  // Starts the launcher process. NotFound when the binary cannot be run.
  absl::Status start();
  // Descriptor to wait on for answers.
  int fd() const { return fd_; }
  // Asks for a shepherd. ResourceExhausted: ask again later. Unavailable: the launcher is gone;
  // start() it anew and ask again.
  absl::Status ask(Key key);
  // Takes in the answers that have come. False when the launcher is gone.
  bool read_answers(std::vector<Answer>* out);
  // To be called at regular intervals. A launcher that was asked and has answered nothing for
  // thirty of them (it is stopped) is killed: true. Its socket closes then.
  bool kill_if_silent();

 private:
  void stop();

  const std::string binary_, data_dir_;
  const std::vector<std::string> cgroups_;
  int fd_ = -1;
  pid_t pid_ = 0;
  int unanswered_ = 0;  // requests
  int silent_looks_ = 0;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_AGENT_LAUNCHER_CLIENT_H_
