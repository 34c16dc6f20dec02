// Listing jobs: from the smallest index that fits the filter, in id order, in pages. PURE.
#ifndef XCE_CONTROLLER_STATE_QUERIES_LISTING_H_
#define XCE_CONTROLLER_STATE_QUERIES_LISTING_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "model/types/command.h"

namespace xce::state {

class JobTable;

struct JobPage {
  std::vector<const Job*> jobs;  // records
  std::vector<JobId> tasks;      // of filter.ids: which task of its record each row is; else empty
  JobId next_after_id = 0;       // ask again with this after_id; 0: last page. A page may be short,
                                 // even empty, and yet not the last.
  uint64_t total = 0;  // matching records on all pages. Exact for at most one criterion (states,
                       // user, queue, host, array); with more than one, and for ids, counted
                       // among the first 5,000 candidates.
  Job row(size_t i) const;  // a copy: the record, or of filter.ids that task alone
};

JobPage list_jobs(const JobTable& jobs, const JobFilter& filter, size_t max_rows);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_QUERIES_LISTING_H_
