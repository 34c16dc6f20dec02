// What `xce wait` and `xce submit --wait` print while they wait, and afterwards. Main thread.
#ifndef XCE_CLI_COMMANDS_JOBS_WAITING_H_
#define XCE_CLI_COMMANDS_JOBS_WAITING_H_

#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/commands.h"
#include "frontend/session/waiter.h"

namespace xce::cli {

struct WaitReport {
  bool quiet = false;
  bool summary = false;   // for an array, print only its summary; the default on a terminal
  bool progress = false;  // the default on a terminal
};

struct Waited {
  std::vector<EndedJob> jobs;  // in the order of wait_for()
  Json arrays = Json::array();
};

// Waits as wait_for() does, and reports the outcomes unless the context asks for JSON. Standard
// output gets one line per job or task, or only the summary of each array.
absl::StatusOr<Waited> wait_and_report(const Context& context, Session& session,
                                       const std::vector<Resolved>& targets,
                                       int64_t until_steady_ms, const WaitReport& report);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_JOBS_WAITING_H_
