#include "cli/commands/admin/host_history.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "libxce/client/site_reports_json.h"
#include "model/codes/client.h"
#include "model/codes/coded_status.h"
#include "model/codes/ledger.h"
#include "model/report/site_csv.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

std::string period_reason(const HostPeriod& period) {
  const std::string& reason = period.reason.text();
  if (period.condition != HostCondition::kDown) return reason;
  return absl::StrCat("not responding", reason.empty() ? "" : "; ", reason);
}

std::string history_table(const std::vector<HostPeriod>& periods, int64_t now_ms) {
  Table table({{"HOST"},
               {"START"},
               {"END"},
               {"DURATION", Align::kRight},
               {"STATE"},
               {"CPUS", Align::kRight},
               {"GPUS", Align::kRight},
               {"BY"},
               {"REASON"}});
  for (const HostPeriod& period : periods) {
    const bool is_open = period.end_ms == 0;
    const int64_t length_ms =
        std::max<int64_t>((is_open ? now_ms : period.end_ms) - period.start_ms, 0);
    table.add_row({printable(period.host), local_time(period.start_ms),
                   is_open ? "-" : local_time(period.end_ms), clock_duration(length_ms),
                   kEnumNames<HostCondition>.at(static_cast<size_t>(period.condition)),
                   absl::StrCat(period.cpus), absl::StrCat(period.gpus),
                   period.user.empty() ? "-" : printable(period.user),
                   printable(period_reason(period))});
  }
  return table.render(0, use_colour());
}

}  // namespace

void add_host_history_options(CLI::App* app, HostHistoryOptions* options) {
  CLI::Option* const history =
      app->add_flag("--history", options->wanted,
                    "list the outages and drains with their reasons, also of a removed host");
  add_parsed(app, "--since", &options->period.since, parse_text,
             "start of the period in UTC, such as 2026-03-01 or 7d", "TIME")
      ->needs(history);
  add_parsed(app, "--until", &options->period.until, parse_text, "end of the period", "TIME")
      ->needs(history);
  app->add_flag("--csv", options->csv, "print the history as CSV")->needs(history);
}

absl::StatusOr<int> show_host_history(const Context& context, const std::string& hosts,
                                      const HostHistoryOptions& options) {
  if (context.json && options.csv)
    return coded_status(absl::StatusCode::kInvalidArgument, code::kReportFormatConflict());
  ASSIGN_OR_RETURN(const report::Period period,
                   report::parse_open_period(options.period, absl::ToUnixMillis(absl::Now())));
  ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
  const auto read = [&](xcecli_ctx_t ctx, client::HostHistory* out) {
    return client::host_history(ctx, {hosts, period}, out);
  };
  ASSIGN_OR_RETURN(const auto history,
                   session->read<client::HostHistory>("cannot read the history of hosts", read));
  if (!context.json)
    for (const CodedText& notice : history.notices) complain(printable(notice.text()));
  if (history.periods.empty() && !hosts.empty())
    return coded_status(absl::StatusCode::kNotFound, code::kHostHasNoHistory(printable(hosts)));
  if (context.json) {
    print_json(client::host_history_json(history));
    return kOk;
  }
  ASSIGN_OR_RETURN(const int64_t now_ms, session->now_ms());
  print(options.csv ? report::csv_of(history.periods) : history_table(history.periods, now_ms));
  return kOk;
}

}  // namespace xce::cli
