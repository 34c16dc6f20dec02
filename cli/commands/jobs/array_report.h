// What `xce job` and `xce wait` report about a whole array: its progress and its failures.
#ifndef XCE_CLI_COMMANDS_JOBS_ARRAY_REPORT_H_
#define XCE_CLI_COMMANDS_JOBS_ARRAY_REPORT_H_

#include <condition_variable>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/statusor.h"
#include "frontend/session/session.h"
#include "model/failures/failures.h"
#include "model/json/json.h"

namespace xce::cli {

// A table of the failures by cause, and the commands that act on the largest group. "" if there
// are none.
std::string failures_table(JobId array, const ArrayFailures& failures);

struct ArrayOutcome {
  std::string text;  // "Array 20: 7 completed, 3 failed", and the failures
  Json json;
};
absl::StatusOr<ArrayOutcome> read_outcome(Session& session, JobId array);

// Reports the progress of arrays on standard error while it lives, from a thread and a connection
// of its own. On a terminal it redraws one line; otherwise it prints a line for each change.
class ArrayProgress {
 public:
  ArrayProgress(Connection connection, std::vector<JobId> arrays);
  ~ArrayProgress();
  ArrayProgress(const ArrayProgress&) = delete;
  ArrayProgress& operator=(const ArrayProgress&) = delete;

  // Removes the line from the terminal. Hold the lock while printing something else.
  std::unique_lock<std::mutex> pause();

 private:
  void run(const Connection& connection);
  void show(const std::string& line);

  const std::vector<JobId> arrays_;
  std::mutex mutex_;  // guards the three below, and standard error
  std::condition_variable stop_requested_;
  bool stopping_ = false;
  std::string shown_;
  std::thread thread_;
};

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_JOBS_ARRAY_REPORT_H_
