// The request and the answer of the JSON operation "report". PURE.
#ifndef XCE_LIBXCE_CLIENT_REPORT_JSON_H_
#define XCE_LIBXCE_CLIENT_REPORT_JSON_H_

#include <cstdint>

#include "libxce/json/json.h"
#include "libxce/report/report.h"

namespace xce::client {

struct ReportRequest {
  report::Query query;
  bool csv = false;
};

// Throws BadRequest.
ReportRequest read_report_request(const JsonRequest& from, int64_t now_ms);

// With `csv`, the key "csv" replaces "rows" and "total".
Json report_json(const report::Report& report, bool csv = false);

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_REPORT_JSON_H_
