// How the launcher gives a job to a shepherd that has finished its last one, which is cheaper than
// forking a new shepherd. An idle shepherd puts one end of a private socket into a queue, and the
// launcher answers there with the job's name and its locked status file. Not thread-safe.
#ifndef XCE_WORKER_SHEPHERD_IDLE_QUEUE_H_
#define XCE_WORKER_SHEPHERD_IDLE_QUEUE_H_

#include <sys/types.h>

#include <optional>
#include <string>

#include "common/base/unique_fd.h"

namespace xce::worker {

// The launcher's side.
class IdleQueue {
 public:
  IdleQueue();
  // Waits up to half a second for the idle shepherds to exit, so that none outlives the worker.
  ~IdleQueue();
  IdleQueue(const IdleQueue&) = delete;
  IdleQueue& operator=(const IdleQueue&) = delete;

  // The descriptor that shepherds inherit and pass to wait_for_assignment(); -1 if there is none.
  int entrance() const { return entrance_.get(); }
  // Returns the PID of the shepherd that took the job, or 0 if none is idle. Never blocks.
  pid_t assign(const std::string& dir_name, int status_fd);

 private:
  UniqueFd entrance_, exit_;
};

struct Assignment {
  std::string dir_name;
  UniqueFd status;
};

// The shepherd's side. Returns nullopt after `timeout_ms`, or when the launcher has ended. The
// launcher cannot assign a job to this process after that.
std::optional<Assignment> wait_for_assignment(int entrance, int timeout_ms);

}  // namespace xce::worker

#endif  // XCE_WORKER_SHEPHERD_IDLE_QUEUE_H_
