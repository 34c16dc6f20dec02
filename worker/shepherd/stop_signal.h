// The SIGTERM that stops the tasks of a step on one host.
//
// It can come from the step's shepherd, and from srun through xce_step. Neither knows whether the
// other will send it, so both must be ready to. The first to claim the signal sends it.
#ifndef XCE_WORKER_SHEPHERD_STOP_SIGNAL_H_
#define XCE_WORKER_SHEPHERD_STOP_SIGNAL_H_

#include <sys/types.h>

#include <csignal>
#include <set>

#include "common/base/unique_fd.h"

namespace xce::worker {

// A step's shepherd sends this to xce_step before it stops the tasks, with a stream::StopKind as
// the sigqueue(3) value. It is harmless to a process that does not expect it.
inline constexpr int kMarkSignal = SIGURG;
// The shepherd's PID, for an xce_step whose parent is xce_pam_session instead.
inline constexpr char kShepherdVariable[] = "XCE_STEP_SHEPHERD";

// A claim lasts until the object is destroyed. Not thread-safe.
class StopClaim {
 public:
  // Returns false if the signal for the tasks of the xce_step process `step` is already claimed.
  // After an error it returns true, because two signals do less harm than none.
  bool take(pid_t step);

 private:
  UniqueFd lock_;
};

// Sends the signal to the process groups of these tasks, with the mark of a stop.
void stop_task_groups(const std::set<pid_t>& tasks);

// Whether stop_task_groups() in `step` reaches the process: it is in the group of a task, and has
// not become another user, whom `step` may not signal.
bool is_stopped_by_step(pid_t pid, pid_t step);

}  // namespace xce::worker

#endif  // XCE_WORKER_SHEPHERD_STOP_SIGNAL_H_
