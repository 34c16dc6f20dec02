// How the records of a step, one a host, or of an allocation stand with the controllers. They are
// asked on a thread of its own: an outage does not hold up the tasks. I/O.
#ifndef XCE_FRONTEND_LAUNCH_TASK_RECORDS_H_
#define XCE_FRONTEND_LAUNCH_TASK_RECORDS_H_

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "frontend/session/session.h"
#include "model/types/job.h"

namespace xce::cli {

// Whether TaskRecords has made up this record, because a restored cluster has none. Processes that
// are still connected will report their own ends.
bool is_missing(const Job& record);

class TaskRecords {
 public:
  // Watches these jobs of consecutive ids. Until this goes, nothing else may use the session.
  static absl::StatusOr<std::unique_ptr<TaskRecords>> watch(Session& session, JobId first,
                                                            uint32_t count);
  ~TaskRecords();  // after the kill that was asked for; in an outage it takes two seconds more
  TaskRecords(const TaskRecords&) = delete;
  TaskRecords& operator=(const TaskRecords&) = delete;

  int fd() const { return fd_; }  // readable when take() has something
  // The jobs that have changed, as they are now; at first all. A missing one is LOST.
  std::vector<Job> take();
  // How many hosts have a link to this command, and whether the records can tell anything that the
  // links do not. Call it in each turn: it sets how often a crowded primary is polled.
  void note_links(size_t count, bool awaits_records);
  // Has the controllers kill them all, soon.
  void kill();
  // Has this JobAction::kTaskFailed sent soon. It is only advice, so an error is ignored.
  void report(JobControl failure);

 private:
  TaskRecords(Session& session, JobId first, uint32_t count);
  void run();
  absl::Status read(const std::vector<JobId>& ids);
  absl::StatusOr<bool> was_restored();
  void kill_all();

  Session& session_;
  std::vector<JobId> ids_, watched_;  // watched_: the first of them
  Index seen_index_ = 0;              // of the newest record that the thread has read
  std::pair<size_t, bool> links_ = {0, true};  // of the last note_links()
  const int fd_;
  std::mutex mutex_;  // guards the four below
  std::vector<Job> news_;
  std::optional<JobControl> failure_;
  bool kill_ = false, stop_ = false;
  std::thread thread_;
};

}  // namespace xce::cli

#endif  // XCE_FRONTEND_LAUNCH_TASK_RECORDS_H_
