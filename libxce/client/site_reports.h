// Reads the reports about the site and the history of hosts. Results, errors and threads are as in
// operations.h.
#ifndef XCE_LIBXCE_CLIENT_SITE_REPORTS_H_
#define XCE_LIBXCE_CLIENT_SITE_REPORTS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "model/report/site_report.h"
#include "xce/client.h"

namespace xce::client {

int site_report(xcecli_ctx_t ctx, const report::SiteQuery& query, int64_t now_ms,
                report::SiteReport* out);

struct HostHistoryQuery {
  std::string hosts;      // such as "n[1-3]"; empty: all
  report::Period period;  // an end of 0 means the present
  bool only_outages = false;
};
struct HostHistory {
  std::vector<HostPeriod> periods;  // by host, then oldest first
  std::vector<CodedText> notices;   // about a part of the period that lacks records
};
int host_history(xcecli_ctx_t ctx, const HostHistoryQuery& query, HostHistory* out);

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_SITE_REPORTS_H_
