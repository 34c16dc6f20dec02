#include "cli/commands/admin/site_tables.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "frontend/session/caller.h"
#include "libxce/client/site_reports_json.h"
#include "model/report/site_csv.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

constexpr size_t kShownFailingHosts = 10;

std::string resource_title(const std::string& resource) {
  if (resource == "mem") return "GiB";
  if (resource == "node") return "host";
  return printable(std::string(absl::StripPrefix(resource, "gres/")));
}

std::string hours_text(const report::Figures& figures, const std::string& column,
                       const std::string& resource) {
  return absl::StrFormat("%.2f", figures.hours(column, resource));
}

// The parts of the capacity that most sites never have appear only if there are any.
std::vector<std::string> shown_measures(const report::SiteReport& report) {
  std::vector<std::string> columns = report::columns_of(*report.query.topic);
  const auto is_omitted = [&report](const std::string& name) {
    return (name == "maintenance" || name == "powering" || name == "unknown") &&
           report.total.seconds(name, "node") == 0;
  };
  columns.erase(std::remove_if(columns.begin(), columns.end(), is_omitted), columns.end());
  return columns;
}

std::string site_table(const report::SiteReport& report) {
  const report::Topic& topic = *report.query.topic;
  const std::vector<std::string> measures = shown_measures(report);
  const bool has_attempts = topic.book != LedgerBook::kCapacity;
  std::vector<Column> columns;
  columns.reserve(report.query.by.size());
  for (const std::string& group : report.query.by)
    columns.push_back({absl::AsciiStrToUpper(group)});
  if (has_attempts) columns.push_back({"ATTEMPTS", Align::kRight});
  columns.push_back({"RESOURCE"});
  for (const std::string& name : measures)
    columns.push_back({absl::AsciiStrToUpper(name), Align::kRight});
  if (topic.book != LedgerBook::kLosses)
    columns.push_back({absl::AsciiStrToUpper(topic.name), Align::kRight});
  Table table(std::move(columns));
  const auto add = [&](std::vector<Cell> start, const report::Figures& figures) {
    if (has_attempts) start.emplace_back(absl::StrCat(figures.attempts));
    for (const std::string& resource : figures.resources()) {
      if (resource == "billing") continue;
      std::vector<Cell> cells = start;
      cells.emplace_back(resource_title(resource));
      for (const std::string& name : measures)
        cells.emplace_back(hours_text(figures, name, resource));
      const std::optional<double> percent = report::percent_of(topic, figures, resource);
      if (topic.book != LedgerBook::kLosses)
        cells.emplace_back(percent ? absl::StrFormat("%.1f%%", *percent) : "-");
      table.add_row(std::move(cells));
    }
  };
  for (const report::SiteRow& row : report.rows) {
    std::vector<Cell> names;
    names.reserve(row.names.size());
    for (const std::string& name : row.names)
      names.emplace_back(name.empty() ? "(none)" : printable(name));
    add(std::move(names), row);
  }
  std::vector<Cell> total(report.query.by.size(), Cell(""));
  if (!total.empty()) total.front() = Cell("(total)", Colour::kBold);
  add(std::move(total), report.total);
  return table.render(0, use_colour());  // no figure may be cut
}

std::string failing_hosts_table(const std::vector<report::SiteRow>& hosts) {
  Table table({{"HOST"},
               {"ATTEMPTS", Align::kRight},
               {"CPU", Align::kRight},
               {"GPU", Align::kRight},
               {"GIB", Align::kRight}});
  const size_t shown = std::min(hosts.size(), kShownFailingHosts);
  const char* const lost = report::failures_topic().sum;
  for (size_t i = 0; i < shown; ++i) {
    const report::SiteRow& host = hosts[i];
    table.add_row({printable(host.names.front()), absl::StrCat(host.attempts),
                   hours_text(host, lost, "cpu"), hours_text(host, lost, "gres/gpu"),
                   hours_text(host, lost, "mem")});
  }
  return absl::StrCat(
      "\nHours lost to hosts",
      shown < hosts.size() ? absl::StrCat(": the first ", shown, " of ", hosts.size()) : "", "\n",
      table.render(0, use_colour()));
}

std::string site_report_text(const report::SiteReport& report) {
  const LedgerBook book = report.query.topic->book;
  const char* const title = book == LedgerBook::kCapacity ? "Hours of capacity"
                            : book == LedgerBook::kLosses ? "Hours lost by the attempts that ended"
                                                          : "Hours of the attempts that ended";
  return absl::StrCat(title, " from ", report::utc_text(report.covered.since_ms), " to ",
                      report::utc_text(report.covered.until_ms), "\n", site_table(report),
                      report.hosts.empty() ? "" : failing_hosts_table(report.hosts));
}

}  // namespace

absl::StatusOr<int> show_site_report(const Context& context, const report::Topic& topic,
                                     const report::Options& options, bool csv) {
  const int64_t now_ms = absl::ToUnixMillis(absl::Now());
  ASSIGN_OR_RETURN(const auto query, report::parse_site_query(topic, options, now_ms));
  ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
  const auto read = [&](xcecli_ctx_t ctx, report::SiteReport* out) {
    return client::site_report(ctx, query, now_ms, out);
  };
  ASSIGN_OR_RETURN(const auto report,
                   session->read<report::SiteReport>("cannot read the report", read));
  if (topic.book != LedgerBook::kCapacity) warn_of_private_usage(*session);
  if (context.json) {
    print_json(client::site_report_json(report));
    return kOk;
  }
  print(csv ? report::csv_of(report) : site_report_text(report));
  for (const CodedText& notice : report.notices) complain(printable(notice.text()));
  return kOk;
}

}  // namespace xce::cli
