// A subscription to the changes of single jobs: the primary pushes them, so that a command that
// waits for a job need not poll. After a lost connection: subscribe again, then read the jobs'
// states. Only a crowded primary (HelloReply) is polled, without keeping a connection. I/O; one thread calls, libxce's thread delivers.
#ifndef XCE_FRONTEND_SESSION_JOB_WATCH_H_
#define XCE_FRONTEND_SESSION_JOB_WATCH_H_

#include <mutex>
#include <vector>

#include "frontend/session/poll_pace.h"
#include "libxce/client/context_link.h"

namespace xce::cli {

class JobWatch : client::Reflector::Member {
 public:
  // Takes ctx's handlers for good: this must outlive ctx.
  explicit JobWatch(xcecli_ctx_t ctx);
  ~JobWatch() override;
  JobWatch(const JobWatch&) = delete;
  JobWatch& operator=(const JobWatch&) = delete;

  // Whether all of `ids` are subscribed to, on a connection that has not been lost since.
  bool covers(const std::vector<JobId>& ids);
  // Subscribes to these jobs (1 to XCE_MAX_WATCHED_JOBS) instead of those before; what
  // xcecli_subscribe_jobs returns. Afterwards read how they stand.
  int subscribe(std::vector<JobId> ids);
  // Waits until jobs have changed, or were forgotten, and gives their ids in order of change, each
  // once. None: the time has passed, a signal is remembered, or the subscription is lost.
  std::vector<JobId> wait(long long timeout_ms);
  // Instead of these three, while the primary is crowded. Gives `ids` when they are due to be read,
  // which new ones are at once. None: the time has passed, or a signal is remembered.
  std::vector<JobId> await_poll(const std::vector<JobId>& ids, long long timeout_ms);
  // Whether the jobs are likely to change soon: see PollPace. From any thread.
  void expect_change(bool soon);
  // Ends the wait that is under way on another thread, or the next one.
  void wake();

 private:
  int join(Index* revision) override;
  void event(Index revision, Push push) override;
  void lost() override;
  void sleep_until_woken(long long timeout_ms) const;

  const xcecli_ctx_t ctx_;
  client::ContextLink link_;
  client::Reflector reflector_;
  const int wake_fd_;
  std::mutex mutex_;
  std::vector<JobId> changed_;  // guarded by mutex_
  bool woken_ = false;          // guarded by mutex_
  PollPace pace_;               // guarded by mutex_
  std::vector<JobId> polled_;   // the last `ids` of await_poll()
  std::vector<JobId> ids_;      // subscribed to, ascending; written under mutex_
};

}  // namespace xce::cli

#endif  // XCE_FRONTEND_SESSION_JOB_WATCH_H_
