// Answers of reads from the state. PURE.
#ifndef XCE_CONTROLLER_SERVICE_READS_READS_H_
#define XCE_CONTROLLER_SERVICE_READS_READS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "controller/history/archive.h"
#include "controller/service/answer.h"
#include "controller/service/reads/visible_state.h"
#include "controller/service/request.h"
#include "model/types/command.h"

namespace xce::service {

// What the state has to say to a read of jobs that may have departed from it.
struct StateRows {
  std::vector<JobId> asked_ids;  // the query may have more (array_ids.h)
  history::Query query;  // for the rest
  std::vector<Job> jobs;
  JobId next_after_id = 0;
  uint64_t total = 0;
};
// The read's first half, if the archive must be asked as well: jobHist always; jobInfo and a
// jobList of ids or of an array when jobs that they name are not in the state; a jobList by tags.
std::optional<StateRows> rows_of_state(const VisibleState& state, const Request& request);
// Both halves in one page. A job that departed in between is in both.
void merge_history(StateRows half, history::Page page, const Request& request, Answer* answer);

// Fills status, message and body of the answer to a read (is_read), from the state
// alone.
void answer_read(const VisibleState& state, const Request& request, Answer* answer);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_READS_READS_H_
