// The controller's part of a dry run. It admits the job as it would a submission, so that the
// scheduler is asked about the job that would result. PURE.
#ifndef XCE_CONTROLLER_SERVICE_READS_DRY_RUNS_H_
#define XCE_CONTROLLER_SERVICE_READS_DRY_RUNS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "controller/state/state.h"

namespace xce::service {

struct DryRunContext {
  const state::State& state;
  const Identity& who;
  const Viewer& viewer;
  int64_t now_ms = 0;
  bool has_submit_filter = false;
  std::vector<std::string> groups;  // of `who`
};

// Of a command for the scheduler.
bool is_dry_run(const std::string& command);

// If the command for the scheduler is a dry run, replaces its job by the admitted one. Fails with
// E_XCE_PERM if the caller may not ask about the job, or else E_XCE_INVALID. A submit filter
// might make a refused job valid, so with one, the scheduler is asked about that job as it is.
Result admit_dry_run(const DryRunContext& context, std::string* command);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_READS_DRY_RUNS_H_
