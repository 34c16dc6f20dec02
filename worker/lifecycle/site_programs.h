// A host's prolog and epilog, as SiteJobs uses them. The real ones are in worker/agent/site.h; the
// simulator has others. PURE. All functions belong to the supervisor's thread.
#ifndef XCE_WORKER_LIFECYCLE_SITE_PROGRAMS_H_
#define XCE_WORKER_LIFECYCLE_SITE_PROGRAMS_H_

#include <cstdint>
#include <optional>

#include "model/types/job.h"
#include "worker/lifecycle/lifecycle.h"

namespace xce::worker {

// How an attempt ended, for its epilog.
struct SiteResult {
  int64_t end_ms = 0;
  int32_t exit_code = 0;  // of the script
  uint32_t exit_signal = 0;
  std::optional<TaskFailure> first_failure;  // empty: no task failed; nothing: not known
};

class SitePrograms {
 public:
  virtual ~SitePrograms() = default;

  virtual bool has_site_programs() const = 0;
  // False: the prolog waits for the job's first process on this host.
  virtual bool runs_prolog_at_placement() const = 0;
  // The programs get their variables from this result of layout::job_for_site(), until the job is
  // released. A job whose prolog has begun keeps its description.
  virtual void describe(const Job& job) = 0;
  // For a described job. False: its prolog must wait for other programs; ask again later.
  virtual bool begin_prolog(Key job) = 0;
  // For a described job. See Prologs.
  virtual void owe_epilog(Key job) = 0;
  virtual void note_result(Key job, const SiteResult& result) = 0;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_LIFECYCLE_SITE_PROGRAMS_H_
