// The part of the verdict protocol (e2e/sim/verdict/README.md) for commands that run inside a job.
// They must not let the script see an effect of a stop before its shepherd has given the verdict.
#ifndef XCE_FRONTEND_SESSION_OWN_SCRIPT_H_
#define XCE_FRONTEND_SESSION_OWN_SCRIPT_H_

#include <optional>
#include <string>

#include "frontend/session/session.h"
#include "model/stream/stop_socket.h"

namespace xce::cli {

// The script of the job that this process belongs to. Not thread-safe.
class OwnScript {
 public:
  // Empty unless this process runs inside that job.
  static std::optional<OwnScript> of(JobId job);

  // Asks the shepherd to stop the job, without waiting. Returns false if it cannot be reached, as
  // from another host.
  bool request_stop(const stream::StopRequest& request);
  // Returns once the script is being stopped or has ended. Returns at once if nobody has requested
  // or ordered a stop. It waits for as long as it takes, unless the command is interrupted.
  void await_verdict(Session& session);
  // The shepherd's answer, or kNone if none comes within a second.
  stream::StopKind verdict() { return ask(kAnswerWaitMs); }

 private:
  static constexpr int kAnswerWaitMs = 1000;

  explicit OwnScript(const stream::StopSocket::Script& name)
      : name_(name), socket_(stream::StopSocket::connect(name)) {}
  stream::StopKind ask(int wait_ms);

  stream::StopSocket::Script name_;
  stream::StopSocket socket_;
  stream::StopRequest request_;
  bool is_reachable_ = true;
};

// To be called before a command reports the end of `record`, which may be any job or step.
void await_verdict_after(Session& session, const Job& record);

// The same if a restore has removed the record, which `last_seen` was. Its host then stops a step
// that had started, and the controllers do not know of it.
void stop_job_of_missing_step(Session& session, const Job& last_seen);

// If `job` is this process's own, adds a stop that its shepherd has begun without an order, and of
// which the controllers do not know yet. A signal handler thus always finds the cause.
void add_own_stop(Job* job);

}  // namespace xce::cli

#endif  // XCE_FRONTEND_SESSION_OWN_SCRIPT_H_
