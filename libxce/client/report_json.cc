#include "libxce/client/report_json.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "model/codes/client.h"
#include "model/codes/coded_status.h"
#include "model/report/csv.h"

namespace xce::client {
namespace {

Json resource_seconds_json(const std::vector<TimeUsed>& used) {
  Json seconds = Json::object();
  for (const char* const always : {"cpu", "gres/gpu", "mem", "billing"}) seconds[always] = 0;
  for (const TimeUsed& one : used) seconds[one.resource] = one.seconds;
  return seconds;
}

Json report_row_json(const char* kind, const report::Row& row) {
  Json out = Json::object();
  out["kind"] = kind;
  out["account"] = row.account;
  out["parent"] = row.parent;
  out["depth"] = row.depth;
  out["user"] = row.user;
  out["queue"] = row.queue;
  out["jobs"] = row.jobs;
  out["attempts"] = row.attempts;
  out["wait_s"] = row.wait_s;
  out["mean_wait_s"] = report::mean_wait_s(row);
  out["max_wait_s"] = row.max_wait_s;
  out["used_s"] = resource_seconds_json(row.used);
  out["failed_s"] = resource_seconds_json(row.failed);
  out["preempted_s"] = resource_seconds_json(row.preempted);
  out["pool_cost"] = report::pool_cost_of(row);
  return out;
}

}  // namespace

void read_texts(const JsonRequest& from, const std::vector<TextKey>& keys) {
  for (const auto& item : from.items()) {
    const std::string& name = item.key();
    const auto key = std::find_if(keys.begin(), keys.end(),
                                  [&name](const TextKey& each) { return name == each.name; });
    if (key == keys.end()) {
      const auto add_name = [](std::string* to, const TextKey& each) { *to += each.name; };
      throw BadRequest(
          code::kUnknownJsonKey(name.substr(0, 100), absl::StrJoin(keys, ", ", add_name)));
    }
    if (key->to == nullptr || item.value().is_null()) continue;
    if (!item.value().is_string()) {
      throw BadRequest(code::kInvalidJsonValue(name, "must be a string"));
    }
    *key->to = item.value().get<std::string>();
  }
}

bool is_csv_format(const std::string& format) {
  if (format != "json" && format != "csv") {
    throw BadRequest(code::kInvalidJsonValue("format", "must be json or csv"));
  }
  return format == "csv";
}

void write_notices(const std::vector<CodedText>& notices, Json* to) {
  Json texts = Json::array(), codes = Json::array();
  for (const CodedText& notice : notices) {
    Json coded = Json::object();
    write_code("reason", notice, &coded);
    texts.push_back(notice.text());
    codes.push_back(std::move(coded));
  }
  (*to)["notices"] = std::move(texts);
  (*to)["notice_codes"] = std::move(codes);
}

ReportRequest read_report_request(const JsonRequest& from, int64_t now_ms) {
  report::Options options;
  std::string format = "json";
  read_texts(from, {{"month", &options.period.month},
                    {"year", &options.period.year},
                    {"since", &options.period.since},
                    {"until", &options.period.until},
                    {"by", &options.by},
                    {"account", &options.account},
                    {"user", &options.user},
                    {"queue", &options.queue},
                    {"tag", &options.tag},
                    {"format", &format}});
  const bool csv = is_csv_format(format);
  auto query = report::parse_query(options, now_ms);
  if (!query.ok()) throw BadRequest(coded_text_of(query.status()));
  return {*std::move(query), csv};
}

Json report_json(const report::Report& report, bool csv) {
  Json out = {{"since_time", report::utc_text(report.covered.since_ms)},
              {"until_time", report::utc_text(report.covered.until_ms)}};
  write_notices(report.notices, &out);
  if (csv) {
    out["csv"] = report::csv_of(report);
    return out;
  }
  out["total"] = report_row_json("total", report.total);
  Json& rows = out["rows"] = Json::array();
  for (const report::Row& row : report.rows) {
    rows.push_back(report_row_json(row.account_total ? "account_total" : "usage", row));
  }
  return out;
}

}  // namespace xce::client
