// Reads jobs page by page, whatever single pages or jobs may be wrong with. Publisher thread.
#ifndef XCE_SCHEDULER_PIPELINE_JOB_PAGES_H_
#define XCE_SCHEDULER_PIPELINE_JOB_PAGES_H_

#include <cstdint>
#include <utility>
#include <vector>

#include "common/base/log.h"
#include "libxce/client/link.h"

namespace xce::sched {

class JobPages {
 public:
  enum class Of : uint8_t { kState, kHistory };

  // filter.limit: rows a page, at least 1. The port must outlive it.
  JobPages(client::Link* link, Of of, JobFilter filter, LogFn log)
      : link_(link),
        of_(of),
        filter_(std::move(filter)),
        most_rows_(filter_.limit),
        log_(std::move(log)) {}

  // False: the last page was had.
  bool more() const { return more_; }
  // The next page; may be empty. A page that is refused (it would be too large) is asked for with
  // half the rows; a single job that cannot be had is left out, with a line in the log. 0, or a
  // negative status of what may pass: call again.
  int next(std::vector<Job>* page);

 private:
  int ask(JobId after, uint32_t limit, client::JobPage* page);
  int leave_one_out();

  client::Link* const link_;
  const Of of_;
  JobFilter filter_;
  const uint32_t most_rows_;
  const LogFn log_;
  bool more_ = true;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_PIPELINE_JOB_PAGES_H_
