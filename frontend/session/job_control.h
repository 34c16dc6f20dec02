// Applies one control to many jobs, and finds out which of them were refused. The controllers accept
// a request if they accept any of its jobs, and return only a count and a message. Main thread.
#ifndef XCE_FRONTEND_SESSION_JOB_CONTROL_H_
#define XCE_FRONTEND_SESSION_JOB_CONTROL_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "frontend/session/session.h"

namespace xce::cli {

struct ControlRequest {
  JobControl control;  // without its jobs
  std::string verb;    // for messages: "hold"
  std::string op_key;  // unless it is empty, a repetition changes nothing
  // Gets each error, with the job that it is about, or the first of them.
  std::function<void(const Resolved& job, const absl::Status& error)> on_error;
  bool key_is_per_job = true;  // false, for a single target: another job with this key is refused
  // Each refused job gets an error of its own, however many jobs there are. That costs a request per
  // refusal. Refusals share an error only if other changes to their batch hide which jobs they are.
  bool reports_each_refusal = false;
  // Only consecutive targets share a request. Otherwise, arrays come last.
  bool keeps_order = false;
};

struct ControlOutcome {
  std::vector<const Resolved*> accepted;  // changed, or already as requested
  int changed = 0;                        // each task of an array counts
  std::vector<std::string> notices;       // about accepted jobs
  bool refused_in_part = false;           // an error covers several jobs, and names only one cause
};

// Continues after a refusal, but not once the controllers are unreachable. The outcome points into
// `targets`. Tasks of a whole array are skipped if the control does not apply to their state.
ControlOutcome control_jobs(Session& session, const ControlRequest& request,
                            const std::vector<Resolved>& targets);

}  // namespace xce::cli

#endif  // XCE_FRONTEND_SESSION_JOB_CONTROL_H_
