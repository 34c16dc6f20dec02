#include "scheduler/pipeline/job_pages.h"

#include <xce/errnox.h>

#include <algorithm>
#include <cerrno>

#include "absl/strings/str_cat.h"

namespace xce::sched {

namespace {

// Whether fewer rows may help: trying the same again cannot.
bool is_refused(int rc) { return rc == -E_XCE_INVALID || rc == -EMSGSIZE; }

}  // namespace

int JobPages::ask(JobId after, uint32_t limit, client::JobPage* page) {
  JobFilter filter = filter_;
  filter.after_id = after;
  filter.limit = limit;
  *page = {};
  return of_ == Of::kState ? link_->jobs(filter, page) : link_->history(filter, page);
}

int JobPages::next(std::vector<Job>* page) {
  while (true) {
    client::JobPage got;
    const int rc = ask(filter_.after_id, filter_.limit, &got);
    if (rc >= 0) {
      filter_.after_id = got.next_after_id;
      filter_.limit = std::min(filter_.limit * 2, most_rows_);
      more_ = got.next_after_id != 0;
      *page = std::move(got.jobs);
      return 0;
    }
    if (!is_refused(rc)) return rc;
    if (filter_.limit > 1) {
      log_(XCE_LOG_WARN, absl::StrCat("the controller refused to list ", filter_.limit,
                                      " jobs after job ", filter_.after_id,
                                      "; retrying with half the page size: ", link_->last_error()));
      filter_.limit /= 2;
      continue;
    }
    const int left_out = leave_one_out();
    if (left_out < 0) return left_out;
  }
}

// The next job cannot be had, and its id is not known: it is the first id after which a question
// for one more job is answered.
int JobPages::leave_one_out() {
  const std::string why = link_->last_error();
  client::JobPage row;
  JobId refused = filter_.after_id, step = 1;
  int rc;
  while (is_refused(rc = ask(refused + step, 1, &row)) && step < JobId{1} << 62) {
    refused += step;
    step *= 2;
  }
  JobId answered = refused + step;
  while (rc >= 0 && answered - refused > 1) {
    const JobId middle = refused + (answered - refused) / 2;
    rc = ask(middle, 1, &row);
    if (rc >= 0) answered = middle;
    if (is_refused(rc)) {
      refused = middle;
      rc = 0;
    }
  }
  if (rc < 0) return rc;
  log_(XCE_LOG_ERROR,
       absl::StrCat("job ", answered,
                    " will not start because it cannot be read from the controllers (", why,
                    "). An administrator can inspect the job with 'xce job ", answered,
                    "' and kill it with 'xce kill ", answered, "'"));
  filter_.after_id = answered;
  return 0;
}

}  // namespace xce::sched
