// xce report: who used what within a period.
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "cli/commands.h"
#include "cli/commands/admin/site_tables.h"
#include "frontend/session/caller.h"
#include "libxce/client/report_json.h"
#include "libxce/client/usage_report.h"
#include "model/accounting/budget.h"
#include "model/codes/client.h"
#include "model/codes/coded_status.h"
#include "model/report/csv.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

struct UsageReportOptions : report::Options {
  bool csv = false;
  const report::Topic* topic = nullptr;  // null: usage
};

// The row's cells with their columns. The report's total decides whether there are GPU columns.
std::vector<std::pair<Column, Cell>> usage_cells(const report::Query& query, const report::Row& row,
                                                 const report::Row& total) {
  std::vector<std::pair<Column, Cell>> cells;
  const auto number = [&](const std::string& title, const std::string& text) {
    cells.emplace_back(Column{title, Align::kRight}, text);
  };
  const auto hours = [&](const std::string& title, const auto& used, const std::string& resource) {
    number(title, absl::StrFormat("%.2f", report::hours_of(used, resource)));
  };
  const std::string account = row.account.empty() ? "(none)" : row.account;
  if (query.by_account)
    cells.emplace_back(Column{"ACCOUNT"}, std::string(row.depth, ' ') + account);
  if (query.by_user) cells.emplace_back(Column{"USER"}, row.user);
  if (query.by_queue) cells.emplace_back(Column{"QUEUE"}, row.queue);
  if (&row == &total) cells.front().second = Cell("(total)", Colour::kBold);
  const bool has_gpus = report::hours_of(total.used, "gres/gpu") > 0;
  number("JOBS", absl::StrCat(row.jobs));
  hours("CPU", row.used, "cpu");
  if (has_gpus) hours("GPU", row.used, "gres/gpu");
  for (const std::string& type : report::gpu_types(total.used)) {
    hours(printable(absl::StrCat("GPU:", absl::StripPrefix(type, report::kGpuTypePrefix))),
          row.used, type);
  }
  hours("GIB", row.used, "mem");
  hours("BILLING", row.used, "billing");
  const std::string prefix = terminal_width() == 0 ? "" : "CPU-";  // scripts know the short titles
  hours(prefix + "FAILED", row.failed, "cpu");
  hours(prefix + "PREEMPTED", row.preempted, "cpu");
  if (has_gpus) {
    hours("GPU-FAILED", row.failed, "gres/gpu");
    hours("GPU-PREEMPTED", row.preempted, "gres/gpu");
  }
  number("WAIT", clock_duration(static_cast<int64_t>(report::mean_wait_s(row) * 1000)));
  number("MAX-WAIT", clock_duration(static_cast<int64_t>(row.max_wait_s * 1000)));
  if (report::has_pool_hosts(total)) {
    hours("POOL-HOSTS", row.used, kPoolHostsResource);
    hours("POOL-COST", row.used, kPoolCostResource);
  }
  return cells;
}

std::string usage_report_table(const report::Query& query, const report::Report& usage) {
  std::vector<Column> columns;
  for (const auto& cell : usage_cells(query, usage.total, usage.total))
    columns.push_back(cell.first);
  Table table(std::move(columns));
  const auto add = [&](const report::Row& row) {
    std::vector<Cell> cells;
    for (const auto& cell : usage_cells(query, row, usage.total)) cells.push_back(cell.second);
    table.add_row(std::move(cells));
  };
  for (const report::Row& row : usage.rows) add(row);
  add(usage.total);
  // The terminal's width is ignored, because no figure of a bill may be cut.
  return absl::StrCat("Hours used from ", report::utc_text(usage.covered.since_ms), " to ",
                      report::utc_text(usage.covered.until_ms), "\n",
                      table.render(0, use_colour()));
}

absl::StatusOr<int> run_usage_report(const Context& context, const UsageReportOptions& options) {
  if (context.json && options.csv) {
    return coded_status(absl::StatusCode::kInvalidArgument, code::kReportFormatConflict());
  }
  if (options.topic != nullptr)
    return show_site_report(context, *options.topic, options, options.csv);
  const int64_t now_ms = absl::ToUnixMillis(absl::Now());
  ASSIGN_OR_RETURN(const report::Query query, report::parse_query(options, now_ms));
  ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
  const auto read = [&](xcecli_ctx_t ctx, report::Report* out) {
    return client::usage_report(ctx, query, now_ms, out);
  };
  ASSIGN_OR_RETURN(const auto usage, session->read<report::Report>("cannot read the usage", read));
  warn_of_private_usage(*session);
  if (context.json) {
    print_json(client::report_json(usage));
    return kOk;
  }
  print(options.csv ? report::csv_of(usage) : usage_report_table(query, usage));
  for (const CodedText& notice : usage.notices) complain(printable(notice.text()));
  return kOk;
}

}  // namespace

void register_report(Registry* registry) {
  auto [command, options] = registry->add_with<UsageReportOptions>(
      "report", "show usage, utilization, efficiency or failures in a period",
      "  xce report --month March\n  xce report --year 2026 --account physics --by user\n"
      "  xce report --month 2026-03 --csv > march.csv\n"
      "  xce report --utilization --month last --by queue",
      run_usage_report);
  const auto add = [app = command.app](const char* names, std::string* to, const char* type,
                                       const char* help) {
    add_parsed(app, names, to, parse_text, help, type);
  };
  add("--month", &options.period.month, "MONTH",
      "a month in UTC, such as 2026-03, March or last (default: this month)");
  add("--year", &options.period.year, "YEAR", "a whole year, or the year of --month");
  add("--since", &options.period.since, "TIME",
      "start of the period in UTC, such as 2026-03-01 or 7d");
  add("--until", &options.period.until, "TIME", "end of the period, which is not included");
  add("--by", &options.by, "LIST",
      "group by account, user or queue (default: account,user); utilization by queue or pool");
  add("-A,--account", &options.account, "LIST", "only these accounts and their sub-accounts");
  add("-u,--user", &options.user, "LIST", "only these users");
  add("-q,--queue", &options.queue, "LIST", "only these queues");
  add("--tag", &options.tag, "KEY[=VALUE]", "only jobs with these tags, summed from the history");
  command.app->add_flag("--csv", options.csv, "print CSV for a spreadsheet");
  std::vector<CLI::Option*> topics;
  for (const auto& [topic, help] :
       {std::pair(&report::utilization_topic(),
                  "show how much of the hosts was allocated, idle, reserved, drained or down"),
        std::pair(&report::efficiency_topic(), "show how much of their allocations the jobs used"),
        std::pair(&report::failures_topic(),
                  "show the hours lost to hosts, restarts and preemption")}) {
    CLI::Option* const flag = command.app->add_flag_callback(
        std::string("--") + topic->name, [to = &options.topic, chosen = topic] { *to = chosen; },
        help);
    for (CLI::Option* const other : topics) flag->excludes(other);
    topics.push_back(flag);
  }
}

}  // namespace xce::cli
