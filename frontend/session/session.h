// The connection of `xce` to the cluster: libxce, with errors in words, and a notice while no
// primary answers. I/O; one thread calls, one helper thread of its own gives the notice.
#ifndef XCE_FRONTEND_SESSION_SESSION_H_
#define XCE_FRONTEND_SESSION_SESSION_H_

#include <unistd.h>
#include <xce/client.h>

#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "frontend/session/job_watch.h"
#include "frontend/session/settings.h"
#include "libxce/client/operations.h"
#include "model/text/parse.h"

namespace xce::cli {

struct Connection {
  Masters masters;
  Tls tls;
  int deadline_ms = kPeopleDeadlineMs;  // of each call
  bool deadline_given = false;          // then also of a whole outage while following
  bool verbose = false;                 // errors tell the attempts
  bool notice = true;                   // say when no primary answers
  bool any_controller = false;          // go on without a primary: for what each tells of itself
  // Typed at a prompt. A command in a script has the terminal too, but leads no process group.
  bool interactive = isatty(STDERR_FILENO) != 0 && getpgrp() == getpid();
};

// What Session::open returns when no cluster is configured and none runs on this machine.
absl::Status no_cluster_error();

class Session {
 public:
  // Connects, trying each master within the deadline. Unavailable: none answered; InvalidArgument:
  // masters is wrong.
  static absl::StatusOr<std::unique_ptr<Session>> open(const Connection& connection);
  // Uses a context that remains the caller's. It has no helper thread, so it gives no notice.
  static std::unique_ptr<Session> borrow(xcecli_ctx_t ctx);
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  xcecli_ctx_t ctx() const { return ctx_; }

  // Runs one libxce call and gives what it returned when >= 0. An error begins with `what` ("cannot
  // list jobs").
  absl::StatusOr<int> call(const std::string& what, const std::function<int(xcecli_ctx_t)>& op);
  // The same for reads that follow something: lives through an outage of any length, unless
  // --deadline was given. `until_steady_ms` (0: none) ends it with DeadlineExceeded.
  absl::StatusOr<int> follow(const std::string& what, long long until_steady_ms,
                             const std::function<int(xcecli_ctx_t)>& op);

  // What one read of libxce/client/operations.h gives: read<std::vector<Host>>("cannot list hosts",
  // client::hosts).
  template <typename T, typename Read>
  absl::StatusOr<T> read(const std::string& what, const Read& read) {
    T value;
    const auto rc = call(what, [&](xcecli_ctx_t ctx) { return read(ctx, &value); });
    if (!rc.ok()) return rc.status();
    return value;
  }
  // The release that the Slurm commands imitate, such as "24.11". Empty if none is set.
  std::string slurm_release() const { return client::slurm_release(ctx_); }
  // One write; gives how many jobs a control has changed. Prints the notices that come with an
  // accepted submission.
  absl::StatusOr<int> write(const std::string& what, const Op& op, Result* result = nullptr);

  // Calls `each` for every job of all pages. Stops early, and well, when it returns false.
  absl::Status all_jobs(JobFilter filter, const std::function<bool(const Job&)>& each);
  // The same of jobs that have ended, however long ago.
  absl::Status ended_jobs(JobFilter filter, const std::function<bool(const Job&)>& each);
  // As all_jobs, patient as follow().
  absl::Status follow_all_jobs(JobFilter filter, long long until_steady_ms,
                               const std::function<bool(const Job&)>& each);

  static constexpr int kLookAnywayMs = 60000;  // while nothing is heard of a job
  // Watches these jobs (1 to XCE_MAX_WATCHED_JOBS) and gives those whose state is to be read now:
  // at first, after a lost connection and after kLookAnywayMs without news all of them, else those
  // that have changed. None: wait_ms have passed. DeadlineExceeded: until_steady_ms (0: none) has;
  // Cancelled: a signal is remembered. Patient as follow().
  absl::StatusOr<std::vector<JobId>> changed_jobs(const std::vector<JobId>& ids,
                                                  long long until_steady_ms,
                                                  int wait_ms = kLookAnywayMs);
  // Ends that wait, or the next one. From any thread, once changed_jobs has returned.
  void wake() { watch_->wake(); }
  // Likewise: sets how often changed_jobs polls a crowded primary.
  void expect_change(bool soon) { watch_->expect_change(soon); }
  // Sleeps, without a connection if the primary is crowded.
  void pause(int ms);

  // The primary's wall clock.
  absl::StatusOr<int64_t> now_ms();

  // What went wrong with a call of this thread, in words, with the exit code in its code.
  absl::Status error(const std::string& what, int rc) const;

 private:
  using ReadPage = int (*)(xcecli_ctx_t, const JobFilter&, client::JobPage*, bool);
  // until_steady_ms: of follow(); nullopt: it is call() that reads.
  absl::Status pages(ReadPage read, JobFilter filter, const std::function<bool(const Job&)>& each,
                     std::optional<long long> until_steady_ms = std::nullopt);
  explicit Session(const Connection& connection) : connection_(connection) {}
  absl::Status start(int deadline_ms = 0);  // 0: the connection's deadline
  int watched(const std::function<int(xcecli_ctx_t)>& op);
  void watch();
  void warn_of_deletions(const client::JobPage& page);

  const Connection connection_;
  xcecli_ctx_t ctx_ = nullptr;
  bool borrowed_ = false;
  std::unique_ptr<JobWatch> watch_;
  bool clock_known_ = false;
  bool warned_of_deletions_ = false;
  int64_t clock_offset_ms_ = 0;  // primary's wall clock - steady clock

  std::mutex mutex_;
  std::condition_variable changed_;
  bool stopping_ = false;     // guarded by mutex_
  long long call_since_ = 0;  // guarded by mutex_; 0: no call under way
  bool noticed_ = false;      // guarded by mutex_; until a call succeeds
  std::thread watcher_;
};

// For a command that continues after a failed write: keeps in `kept` the failure that decides the
// exit code, and prints the other one. That is the latest, except that an unknown outcome wins.
void keep_failure(absl::Status failure, absl::Status* kept);

// A job, an array or tasks as the cluster knows them.
struct Resolved {
  std::string text;                     // as typed
  JobId id = 0;                         // of a job; of an array: its id
  bool array = false;                   // the whole array
  JobState state = JobState::kPending;  // of a job
  JobId array_id = 0;                   // of an array or a task that resolve() has found
  bool may_recur = true;                // false if it is known to have no schedule
};

// Finds what each reference names; `17[0-2]` gives three. What is not there goes to `missing`.
absl::StatusOr<std::vector<Resolved>> resolve(Session& session, const std::vector<JobRef>& refs,
                                              std::vector<std::string>* missing);
// The same; NotFound names the first that is not there.
absl::StatusOr<std::vector<Resolved>> resolve_all(Session& session,
                                                  const std::vector<JobRef>& refs);
// The one job that a reference names; an array without an index is InvalidArgument naming its first
// task.
absl::StatusOr<Resolved> resolve_one(Session& session, const JobRef& ref);
absl::Status no_such_job(const std::string& names);

}  // namespace xce::cli

#endif  // XCE_FRONTEND_SESSION_SESSION_H_
