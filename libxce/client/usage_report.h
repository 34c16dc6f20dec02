// Reads usage reports from a cluster. Results, errors and threads are as in operations.h.
#ifndef XCE_LIBXCE_CLIENT_USAGE_REPORT_H_
#define XCE_LIBXCE_CLIENT_USAGE_REPORT_H_

#include <cstdint>
#include <functional>
#include <vector>

#include "model/report/report.h"
#include "xce/client.h"

namespace xce::client {

// Reads the ledger, and the job history for any time before the ledger began.
int usage_report(xcecli_ctx_t ctx, const report::Query& query, int64_t now_ms, report::Report* out);

// Calls `each` with report::usage_of_attempts() of current and finished jobs. The caller must
// still apply the query's filters. Adds a notice if attempts are missing.
int usage_of_jobs(xcecli_ctx_t ctx, const report::Query& query, int64_t ended_before_ms,
                  const std::function<void(const LedgerRow&)>& each,
                  std::vector<CodedText>* notices);

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_USAGE_REPORT_H_
