// The requests and answers of the JSON operations "utilization", "efficiency", "failures" and
// "hosthistory". PURE.
#ifndef XCE_LIBXCE_CLIENT_SITE_REPORTS_JSON_H_
#define XCE_LIBXCE_CLIENT_SITE_REPORTS_JSON_H_

#include <cstdint>

#include "libxce/client/site_reports.h"
#include "model/json/json.h"

namespace xce::client {

// These two throw BadRequest, and set `csv` if that format is wanted.
report::SiteQuery read_site_report_request(const report::Topic& topic, const JsonRequest& from,
                                           int64_t now_ms, bool* csv);
HostHistoryQuery read_host_history_request(const JsonRequest& from, int64_t now_ms, bool* csv);

// With `csv`, the key "csv" replaces the figures.
Json site_report_json(const report::SiteReport& report, bool csv = false);
Json host_history_json(const HostHistory& history, bool csv = false);

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_SITE_REPORTS_JSON_H_
