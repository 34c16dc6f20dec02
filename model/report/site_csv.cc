#include "model/report/site_csv.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "model/report/csv.h"

namespace xce::report {

std::string csv_of(const SiteReport& report) {
  const Topic& topic = *report.query.topic;
  const std::vector<std::string> columns = columns_of(topic);
  std::vector<std::string> keys = topic.groups;
  if (topic.book == LedgerBook::kLosses) keys.emplace_back("host");
  const bool has_attempts = topic.book != LedgerBook::kCapacity;
  std::string out =
      absl::StrCat("since,until,kind,", absl::StrJoin(keys, ","), has_attempts ? ",attempts" : "",
                   ",resource,", absl::StrJoin(columns, "_hours,"), "_hours\r\n");
  const auto add = [&](const char* kind, Period period, const Figures& figures,
                       const std::vector<std::string>& by, const std::vector<std::string>& names) {
    std::string start =
        absl::StrCat(utc_text(period.since_ms), ",", utc_text(period.until_ms), ",", kind);
    for (const std::string& key : keys) {
      const auto found = absl::c_find(by, key);
      absl::StrAppend(&start, ",", found == by.end() ? "" : csv_name(names[found - by.begin()]));
    }
    if (has_attempts) absl::StrAppend(&start, ",", figures.attempts);
    for (const std::string& resource : figures.resources()) {
      absl::StrAppend(&out, start, ",", csv_name(resource));
      for (const std::string& column : columns)
        absl::StrAppendFormat(&out, ",%.4f", figures.hours(column, resource));
      out += "\r\n";
    }
  };
  for (const SiteRow& row : report.rows)
    add("group", report.covered, row, report.query.by, row.names);
  add("total", report.covered, report.total, {}, {});
  for (const SiteRow& host : report.hosts) add("host", report.covered, host, {"host"}, host.names);
  for (const SiteInterval& one : report.intervals) add("interval", one.period, one, {}, {});
  return out;
}

std::string csv_of(const std::vector<HostPeriod>& periods) {
  std::string out = "host,start,end,condition,reason,user,pool,cpus,memory_mb,gpus\r\n";
  for (const HostPeriod& period : periods) {
    absl::StrAppendFormat(&out, "%s,%s,%s,%s,%s,%s,%s,%d,%d,%d\r\n", csv_name(period.host),
                          utc_text(period.start_ms),
                          period.end_ms == 0 ? "" : utc_text(period.end_ms),
                          kEnumNames<HostCondition>.at(static_cast<size_t>(period.condition)),
                          csv_name(period.reason.text()), csv_name(period.user),
                          csv_name(period.pool), period.cpus, period.memory_mb, period.gpus);
  }
  return out;
}

}  // namespace xce::report
