// xce ledger: an administrator's corrections of the usage ledger.
#include <cmath>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "cli/commands.h"
#include "cli/commands/admin/job_refund.h"
#include "libxce/client/corrections.h"
#include "model/codes/coded_status.h"
#include "model/codes/ledger.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

constexpr int64_t kSecondsPerHour = 3600;

struct CorrectionOptions {
  LedgerCorrection correction;
  report::PeriodOptions period;
  std::vector<std::string> amounts;
  std::optional<JobRef> job;  // to refund
};

// "cpu=-24" in hours, or "cpu=-90s".
absl::StatusOr<UsageChange> parse_usage_change(absl::string_view text) {
  constexpr double kMaxSeconds = 1e18;  // fits the field; the controllers have a lower bound
  const std::pair<std::string, absl::string_view> parts =
      absl::StrSplit(text, absl::MaxSplits('=', 1));
  std::string resource = parts.first;
  if (resource == "gpu" || absl::StartsWith(resource, "gpu:")) resource.insert(0, "gres/");
  absl::string_view amount = parts.second;
  const double unit_s = absl::ConsumeSuffix(&amount, "s") ? 1 : kSecondsPerHour;
  double value = 0;
  if (!absl::SimpleAtod(amount, &value) || !(std::abs(value * unit_s) < kMaxSeconds)) {
    return coded_status(
        absl::StatusCode::kInvalidArgument,
        code::kCorrectionAmountInvalid(printable(std::string(text.substr(0, 100)))));
  }
  return UsageChange{resource, std::llround(value * unit_s)};
}

std::string usage_changes_text(const std::vector<UsageChange>& changes) {
  return absl::StrJoin(changes, ",", [](std::string* to, const UsageChange& change) {
    const bool in_hours = change.seconds % kSecondsPerHour == 0;
    absl::StrAppendFormat(to, "%s=%+d%s", printable(change.resource),
                          in_hours ? change.seconds / kSecondsPerHour : change.seconds,
                          in_hours ? "" : "s");
  });
}

absl::StatusOr<int> run_correction(const Context& context, const CorrectionOptions& options) {
  LedgerCorrection correction = options.correction;
  if (!options.job &&
      (options.amounts.empty() || correction.user.empty() || correction.queue.empty())) {
    return absl::InvalidArgumentError(
        "AMOUNT, --user and --queue are required without --job; see 'xce ledger correct --help'");
  }
  for (const std::string& list : options.amounts) {
    for (const absl::string_view amount : absl::StrSplit(list, ',')) {
      ASSIGN_OR_RETURN(UsageChange change, parse_usage_change(amount));
      correction.changes.push_back(std::move(change));
    }
  }
  RETURN_IF_ERROR(
      client::set_correction_period(options.period, absl::ToUnixMillis(absl::Now()), &correction));
  ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
  if (options.job) {
    ASSIGN_OR_RETURN(correction, refund_of_job(*session, *options.job));
    correction.reason = options.correction.reason;
    if (!options.correction.key.empty()) correction.key = options.correction.key;
  }
  Result result;  // the session prints its warnings
  ASSIGN_OR_RETURN(const int changed,
                   session->write("cannot correct the usage", correction, &result));
  if (context.json) {
    print_json(Json{{"changed", changed}});
  } else if (changed == 0) {
    print("This correction has already been made\n");
  } else {
    print(absl::StrCat("Corrected the usage of ", printable(correction.user), ": ",
                       usage_changes_text(correction.changes), "\n"));
  }
  return kOk;
}

absl::StatusOr<int> list_corrections(const Context& context,
                                     const client::CorrectionFilter& filter) {
  ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
  const auto read = [&filter](xcecli_ctx_t ctx, std::vector<LedgerCorrection>* out) {
    return client::corrections(ctx, filter, out);
  };
  ASSIGN_OR_RETURN(const auto list,
                   session->read<std::vector<LedgerCorrection>>("cannot list corrections", read));
  if (context.json) {
    print_json(client::corrections_json(list));
    return kOk;
  }
  Table table({Column{"NUMBER", Align::kRight}, Column{"TIME"}, Column{"AUTHOR"}, Column{"ACCOUNT"},
               Column{"USER"}, Column{"QUEUE"}, Column{"CHANGE"}, Column{"REASON"}});
  for (const LedgerCorrection& one : list) {
    table.add_row({absl::StrCat(one.number), local_time(one.made_ms), one.author, one.account,
                   one.user, one.queue, usage_changes_text(one.changes), one.reason});
  }
  print(table.render(0, use_colour()));
  return kOk;
}

CLI::Option* add_ledger_text(CLI::App* app, const char* names, std::string* to, const char* type,
                             const char* help) {
  return add_parsed(app, names, to, parse_text, help, type);
}

void register_correct(Registry* registry, CLI::App* group) {
  auto [command, options] = registry->add_with<CorrectionOptions>(
      "correct",
      "credit or charge a user's usage, in reports, budgets and fair share (administrators only)",
      "  xce ledger correct -A lab -u ann -q default cpu=-24 billing=-24 --reason 'faulty host'\n"
      "  xce ledger correct --job 17 --reason 'faulty host'\n"
      "Only the given resources change. Fair share counts billing. See docs/admin/reports.md.",
      run_correction, group);
  CLI::App* const app = command.app;
  LedgerCorrection& to = options.correction;
  app->add_option("AMOUNT", options.amounts,
                  "RESOURCE=HOURS, or seconds such as cpu=-90s; a negative amount is a credit");
  add_ledger_text(app, "-A,--account", &to.account, "NAME", "the account (default: none)");
  add_ledger_text(app, "-u,--user", &to.user, "NAME", "the user");
  add_ledger_text(app, "-q,--queue", &to.queue, "NAME", "the queue");
  add_ledger_text(app, "--qos", &to.qos, "NAME", "also correct the budgets of this QOS");
  add_ledger_text(app, "--reason", &to.reason, "TEXT", "why; every user can read it")->required();
  add_ledger_text(app, "--key", &to.key, "TEXT", "a repetition with the same key changes nothing");
  report::PeriodOptions& period = options.period;
  add_ledger_text(app, "--month", &period.month, "MONTH", "the month to correct, in UTC");
  add_ledger_text(app, "--year", &period.year, "YEAR", "a whole year, or the year of --month");
  add_ledger_text(app, "--since", &period.since, "TIME", "start of the period (default: none)");
  add_ledger_text(app, "--until", &period.until, "TIME", "end of the period (default: now)");
  CLI::Option* const job = add_parsed(
      app, "--job", &options.job, parse_job_ref,
      "refund the run time of this finished job, task or array, at the current billing weights",
      "ID");
  for (const char* const other : {"AMOUNT", "--account", "--user", "--queue", "--qos", "--month",
                                  "--year", "--since", "--until"})
    job->excludes(other);
}

}  // namespace

void register_ledger(Registry* registry) {
  Command& group =
      registry->add("ledger", "correct recorded usage: correct, corrections",
                    "  xce ledger corrections\nSee docs/admin/reports.md for details.");
  group.app->require_subcommand(1);
  register_correct(registry, group.app);
  auto [list, filter] = registry->add_with<client::CorrectionFilter>(
      "corrections", "list the corrections, with their authors and reasons",
      "  xce ledger corrections --user ann", list_corrections, group.app);
  add_ledger_text(list.app, "-A,--account", &filter.account, "NAME", "only this account");
  add_ledger_text(list.app, "-u,--user", &filter.user, "NAME", "only this user");
  add_ledger_text(list.app, "-q,--queue", &filter.queue, "NAME", "only this queue");
}

}  // namespace xce::cli
