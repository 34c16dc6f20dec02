// The request and the answer of the JSON operation "report". PURE.
#ifndef XCE_LIBXCE_CLIENT_REPORT_JSON_H_
#define XCE_LIBXCE_CLIENT_REPORT_JSON_H_

#include <cstdint>
#include <string>
#include <vector>

#include "model/json/json.h"
#include "model/report/report.h"

namespace xce::client {

struct TextKey {
  const char* name;
  std::string* to;  // null: the caller reads the value
};
// Reads an object of strings. Throws BadRequest, also for any other key.
void read_texts(const JsonRequest& from, const std::vector<TextKey>& keys);

// Whether the value of a request's key "format" is csv instead of json. Throws BadRequest.
bool is_csv_format(const std::string& format);
// Adds the keys "notices" and "notice_codes".
void write_notices(const std::vector<CodedText>& notices, Json* to);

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
