// Changes a selection of jobs with one request, after a dry run of that request. A requeue covers
// archived and downstream jobs. Results, errors and threads are as in operations.h.
#ifndef XCE_LIBXCE_CLIENT_JOB_CHANGES_H_
#define XCE_LIBXCE_CLIENT_JOB_CHANGES_H_

#include <cstddef>
#include <string>
#include <vector>

#include "model/failures/failures.h"
#include "model/types/command.h"
#include "xce/client.h"

namespace xce::client {

inline constexpr size_t kMaxRefusalsShown = 5;  // beside the result of a change

struct JobsChange {
  std::vector<JobId> ids;     // of jobs or tasks
  std::vector<JobId> arrays;  // of whole arrays
  // Narrows those. Without any, it selects among all jobs.
  JobFilter filter;
  Causes causes;
  bool with_downstream = true;  // of a requeue
  // The absolute path of control.script, if it has one. See model/requeue/stages.h.
  std::string script_path;
  // Without its jobs. With a precondition, the change fails instead of adapting to other changes.
  JobControl control;
};

struct ChangePlan {
  JobControl control;
  ChangePreview preview;  // also of the jobs that the control leaves out
  std::vector<CodedText> notices;
};

// The records that the change selects, including archived ones.
int selected_jobs(xcecli_ctx_t ctx, const JobsChange& change, std::vector<Job>* out);

// Removes the finished jobs that another run of their parent replaces (model/requeue/ancestry.h).
int drop_replaced_jobs(xcecli_ctx_t ctx, std::vector<Job>* records);

// The dry run.
int plan_change(xcecli_ctx_t ctx, const JobsChange& change, ChangePlan* out);

// Plans and applies it. Gives how many jobs have changed. A repetition under the same operation ID
// gets the first result, although its own plan differs.
int change_jobs(xcecli_ctx_t ctx, const JobsChange& change, ChangePlan* plan, Result* result);

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_JOB_CHANGES_H_
