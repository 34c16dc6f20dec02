#include "model/report/csv.h"

#include <algorithm>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "model/accounting/budget.h"
#include "model/text/words.h"

namespace xce::report {
namespace {

struct HoursColumn {
  std::string title, resource;
  std::vector<TimeUsed> LedgerRow::*list;
};

// The GPU types and pools come last, so that the other columns have fixed positions.
std::vector<HoursColumn> hours_columns(const Report& report) {
  std::vector<HoursColumn> columns;
  const auto add = [&columns](const std::string& prefix, std::vector<TimeUsed> LedgerRow::*list) {
    columns.push_back({prefix + "cpu_hours", "cpu", list});
    columns.push_back({prefix + "gpu_hours", "gres/gpu", list});
    columns.push_back({prefix + "memory_gib_hours", "mem", list});
    columns.push_back({prefix + "billing_hours", "billing", list});
  };
  add("", &LedgerRow::used);
  add("failed_", &LedgerRow::failed);
  add("preempted_", &LedgerRow::preempted);
  for (const std::string& type : gpu_types(report.total.used)) {
    columns.push_back({absl::StrCat("gpu_hours:", absl::StripPrefix(type, kGpuTypePrefix)), type,
                       &LedgerRow::used});
  }
  if (has_pool_hosts(report.total)) {
    columns.push_back({"pool_host_hours", kPoolHostsResource, &LedgerRow::used});
    columns.push_back({"pool_cost", kPoolCostResource, &LedgerRow::used});
  }
  return columns;
}

bool stays_text(const std::string& name) {
  const std::string word(name.begin(),
                         std::find_if_not(name.begin(), name.end(), absl::ascii_isalpha));
  if (word.empty()) return name.empty();
  if (month_named(word)) return name.find_first_of("0123456789") == std::string::npos;
  return !absl::EqualsIgnoreCase(word, "true") && !absl::EqualsIgnoreCase(word, "false");
}

}  // namespace

std::string csv_name(std::string name) {
  name = cli::printable(name);
  if (!stays_text(name)) name.insert(0, "'");
  if (name.find_first_of(",;\" ") == std::string::npos) return name;
  return absl::StrCat("\"", absl::StrReplaceAll(name, {{"\"", "\"\""}}), "\"");
}

std::string csv_of(const Report& report) {
  const std::vector<HoursColumn> columns = hours_columns(report);
  const std::string period =
      absl::StrCat(utc_text(report.covered.since_ms), ",", utc_text(report.covered.until_ms));
  std::string out =
      "since,until,kind,account,parent,user,queue,jobs,attempts,mean_wait_s,max_wait_s";
  for (const HoursColumn& column : columns) absl::StrAppend(&out, ",", csv_name(column.title));
  out += "\r\n";
  const auto add = [&](const char* kind, const Row& row) {
    absl::StrAppendFormat(&out, "%s,%s,%s,%s,%s,%s,%d,%d,%d,%d", period, kind,
                          csv_name(row.account), csv_name(row.parent), csv_name(row.user),
                          csv_name(row.queue), row.jobs, row.attempts, mean_wait_s(row),
                          row.max_wait_s);
    for (const HoursColumn& column : columns) {
      absl::StrAppendFormat(&out, ",%.4f", hours_of(row.*column.list, column.resource));
    }
    out += "\r\n";
  };
  for (const Row& row : report.rows) add(row.account_total ? "account_total" : "usage", row);
  add("total", report.total);
  return out;
}

}  // namespace xce::report
