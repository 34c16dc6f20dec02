// The checks for likely mistakes that need to read the cluster. Any thread.
//
// They never fail: whatever they cannot read in time is not checked. They leave the thread's last
// error as it was.
#ifndef XCE_LIBXCE_CLIENT_CHANGE_CHECKS_H_
#define XCE_LIBXCE_CLIENT_CHANGE_CHECKS_H_

#include <string>
#include <vector>

#include "model/types/command.h"
#include "model/types/job.h"
#include "xce/client.h"

namespace xce::client {

// For all reads of one check together. A longer wait would hide a silent primary from the API
// server, whose circuit breaker takes a successful call for a sign of health.
inline constexpr int kCheckBudgetMs = 500;

// As likely_mistakes() in model/review, with each record's name. It reads only what these records
// need to be compared with.
std::vector<std::string> setting_mistakes(xcecli_ctx_t ctx, const Configuration& changed);

// Call after a kill. Returns those of the jobs whose series it has ended. With a budget of 0, each
// read has the thread's usual deadline.
std::vector<Job> ended_series(xcecli_ctx_t ctx, const std::vector<JobId>& killed,
                              int budget_ms = kCheckBudgetMs);
// The message about one of them.
std::string end_of_series_text(const Job& job);

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_CHANGE_CHECKS_H_
