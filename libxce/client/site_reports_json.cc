#include "libxce/client/site_reports_json.h"

#include <cmath>
#include <string>
#include <utility>
#include <vector>

#include "libxce/client/report_json.h"
#include "model/codes/coded_status.h"
#include "model/report/site_csv.h"

namespace xce::client {
namespace {

// Whole seconds have no decimal point.
Json seconds_json(double seconds) {
  if (seconds == std::floor(seconds) && seconds < 0x1p63) return static_cast<uint64_t>(seconds);
  return std::round(seconds * 1000) / 1000;
}

// Every row of a report has the resources of its total.
Json figures_json(const report::SiteReport& report, const report::Figures& figures, Json out) {
  const report::Topic& topic = *report.query.topic;
  if (topic.book != LedgerBook::kCapacity) out["attempts"] = figures.attempts;
  for (const std::string& column : report::columns_of(topic)) {
    Json& seconds = out[column + "_s"] = Json::object();
    for (const char* const always : {"cpu", "gres/gpu", "mem"}) seconds[always] = 0;
    for (const auto& [resource, measures] : report.total.by_resource)
      seconds[resource] = seconds_json(figures.seconds(column, resource));
  }
  return out;
}

Json period_json(report::Period period) {
  return {{"since_time", report::utc_text(period.since_ms)},
          {"until_time", report::utc_text(period.until_ms)}};
}

std::vector<TextKey> period_keys(report::PeriodOptions* period, std::string* format) {
  return {{"month", &period->month},
          {"year", &period->year},
          {"since", &period->since},
          {"until", &period->until},
          {"format", format}};
}

}  // namespace

report::SiteQuery read_site_report_request(const report::Topic& topic, const JsonRequest& from,
                                           int64_t now_ms, bool* csv) {
  report::Options options;
  std::string format = "json";
  std::vector<TextKey> keys = period_keys(&options.period, &format);
  keys.insert(keys.end(), {{"by", &options.by},
                           {"account", &options.account},
                           {"user", &options.user},
                           {"queue", &options.queue}});
  read_texts(from, keys);
  *csv = is_csv_format(format);
  auto query = report::parse_site_query(topic, options, now_ms);
  if (!query.ok()) throw BadRequest(coded_text_of(query.status()));
  return *std::move(query);
}

HostHistoryQuery read_host_history_request(const JsonRequest& from, int64_t now_ms, bool* csv) {
  HostHistoryQuery query;
  report::PeriodOptions options;
  std::string format = "json";
  std::vector<TextKey> keys = period_keys(&options, &format);
  keys.push_back({"hosts", &query.hosts});
  read_texts(from, keys);
  *csv = is_csv_format(format);
  const auto period = report::parse_open_period(options, now_ms);
  if (!period.ok()) throw BadRequest(coded_text_of(period.status()));
  query.period = *period;
  return query;
}

Json site_report_json(const report::SiteReport& report, bool csv) {
  Json out = period_json(report.covered);
  write_notices(report.notices, &out);
  if (csv) {
    out["csv"] = report::csv_of(report);
    return out;
  }
  const auto rows_json = [&report](const std::vector<report::SiteRow>& rows,
                                   const std::vector<std::string>& keys) {
    Json list = Json::array();
    for (const report::SiteRow& row : rows) {
      Json names = Json::object();
      for (size_t i = 0; i < keys.size(); ++i) names[keys[i]] = row.names[i];
      list.push_back(figures_json(report, row, std::move(names)));
    }
    return list;
  };
  out["total"] = figures_json(report, report.total, Json::object());
  out["rows"] = rows_json(report.rows, report.query.by);
  if (report.query.topic->book == LedgerBook::kLosses)
    out["hosts"] = rows_json(report.hosts, {"host"});
  Json& intervals = out["intervals"] = Json::array();
  for (const report::SiteInterval& one : report.intervals)
    intervals.push_back(figures_json(report, one, period_json(one.period)));
  return out;
}

Json host_history_json(const HostHistory& history, bool csv) {
  Json out = Json::object();
  write_notices(history.notices, &out);
  if (csv) {
    out["csv"] = report::csv_of(history.periods);
    return out;
  }
  Json& periods = out["periods"] = Json::array();
  for (const HostPeriod& period : history.periods) periods.push_back(json_of(period));
  return out;
}

}  // namespace xce::client
