// Keeps the number of licences in step with the site's licence server, by the site's own program.
//
// It prints a line "NAME TOTAL USED_ELSEWHERE" for each kind, and nothing else: how many there are,
// and how many of them are in use outside this cluster. The active scheduler runs it every minute,
// on a thread of its own. What it does not name stays as it is; when it fails, so does everything.
#ifndef XCE_SCHEDULER_PIPELINE_LICENSE_PROGRAM_H_
#define XCE_SCHEDULER_PIPELINE_LICENSE_PROGRAM_H_

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "common/base/log.h"
#include "libxce/client/link.h"
#include "scheduler/pipeline/scheduler_session.h"
#include "scheduler/pipeline/shared_view.h"

namespace xce::sched {

// Errors name the line. Empty lines, and those that begin with '#', say nothing.
absl::StatusOr<std::vector<License>> parse_licenses(std::string_view text);

struct LicenseOptions {
  std::string program;  // path; "": licences are what people say
  int every_ms = 60'000;
  int limit_ms = 50'000;
};

class LicenseProgram {
 public:
  // All must outlive it.
  LicenseProgram(client::Link* link, const SchedulerSession* session, SharedView* shared,
                 const LicenseOptions& options, LogFn log);

  // Works until stop(). Call on one thread.
  void run();
  void stop();  // any thread

 private:
  bool rest(int ms);  // false: stopped
  void compare();

  client::Link* const link_;
  const SchedulerSession* const session_;
  SharedView* const shared_;
  const LicenseOptions options_;
  const LogFn log_;

  std::mutex mutex_;
  std::condition_variable stopping_;
  std::atomic<bool> stop_{false};
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_PIPELINE_LICENSE_PROGRAM_H_
