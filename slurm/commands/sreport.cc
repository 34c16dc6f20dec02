// sreport: what users and accounts have used within a period.

#include <algorithm>
#include <array>
#include <cstdlib>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "frontend/session/caller.h"
#include "frontend/session/terminal.h"
#include "frontend/text/user_name.h"
#include "slurm/cluster_name.h"
#include "slurm/commands.h"
#include "slurm/commands/sreport_usage.h"
#include "slurm/display/show.h"
#include "slurm/stored_names.h"
#include "submission/slurm/when.h"

namespace xce::slurm {
namespace {

constexpr char kCall[] = "slurmdb_report";

struct Unit {
  const char *name, *words;
  int seconds;  // 0: only parts of the whole
  bool parts;
};
constexpr Unit kUnits[] = {
    {"Minutes", "Minutes", 60, false},
    {"Seconds", "Seconds", 1, false},
    {"Hours", "Hours", 3600, false},
    {"Percent", "Percentage of Total", 0, true},
    {"SecPer", "Seconds/Percentage of Total", 1, true},
    {"MinPer", "Minutes/Percentage of Total", 60, true},
    {"HourPer", "Hours/Percentage of Total", 3600, true},
};

struct UseRow : UsageLine {
  const Unit* unit = nullptr;

  std::string text(double seconds) const {
    std::string out =
        unit->seconds == 0 ? "" : absl::StrFormat("%.0f", seconds / std::max(unit->seconds, 1));
    if (!unit->parts) return out;
    const std::string part = absl::StrFormat("%.2f%%", total == 0 ? 0 : seconds * 100 / total);
    return out.empty() ? part : out + "(" + part + ")";
  }
};

#define TEXT(...) []([[maybe_unused]] const UseRow& row) -> std::string { return __VA_ARGS__; }
constexpr auto kNone = TEXT(row.text(0));
constexpr Field<UseRow> kFields[] = {
    {"Cluster", 0, "Cluster", 9, TEXT(cluster_name())},
    {"Login", 0, "Login", 9, TEXT(row.user)},
    {"Proper", 0, "Proper Name", 15, TEXT(UserName::stored(row.user).full_name())},
    {"Accounts", 0, "Account", 15, TEXT(row.account)},
    {"Used", 0, "Used", 8, TEXT(row.text(row.used))},
    {"Energy", 0, "Energy", 8, kNone},
    {"TresCount", 0, "TRES Count", 10, TEXT(absl::StrCat(row.count))},
    {"TresName", 0, "TRES Name", 14, TEXT(row.resource)},
    {"Allocated", 0, "Allocated", 8, TEXT(row.text(row.used))},
    {"Down", 0, "Down", 8, TEXT(row.text(row.down))},
    {"PlannedDown", 0, "PLND Down", 8, TEXT(row.text(row.planned_down))},
    {"Idle", 0, "Idle", 8,
     TEXT(row.text(std::max(row.total - row.used - row.down - row.planned_down, 0.0)))},
    {"Planned", 0, "Planned", 8, kNone},
    {"OverCommitted", 0, "Over Comm", 8, kNone},
    {"Reported", 0, "Reported", 8, TEXT(row.text(row.total))},
    {"Size1", 0, "0-49 CPUs", 13, TEXT(row.text(row.by_size[0]))},
    {"Size2", 0, "50-249 CPUs", 13, TEXT(row.text(row.by_size[1]))},
    {"Size3", 0, "250-499 CPUs", 13, TEXT(row.text(row.by_size[2]))},
    {"Size4", 0, "500-999 CPUs", 13, TEXT(row.text(row.by_size[3]))},
    {"Size5", 0, ">= 1000 CPUs", 13, TEXT(row.text(row.by_size[4]))},
    {"TotalCount", 0, "Total Count", 11, TEXT(row.text(row.used))},
    {"Part", 0, "% of cluster", 12,
     TEXT(absl::StrFormat("%.2f%%", row.total == 0 ? 0 : row.used * 100 / row.total))},
};
#undef TEXT

struct Report {
  const char *type, *name, *title, *format;
  UsageRows rows = UsageRows::kCluster;
  const char* instead = "";  // of what XCE cannot tell
};
constexpr char kSizesOf[] = "cluster,account,size1,size2,size3,size4,size5,part";
constexpr char kNoKeys[] = "XCE does not support workload keys (wckeys); use a report by account";
constexpr Report kReports[] = {
    {"cluster", "Utilization", "Cluster Utilization",
     "cluster,allocated,down,planneddown,idle,planned,reported"},
    {"cluster", "AccountUtilizationByUser", "Cluster/Account/User Utilization",
     "cluster,accounts,login,proper,used,energy", UsageRows::kAccounts},
    {"cluster", "UserUtilizationByAccount", "Cluster/User/Account Utilization",
     "cluster,login,proper,accounts,used,energy", UsageRows::kUsers},
    {"cluster", "UserUtilizationByWckey", "", "", UsageRows::kCluster, kNoKeys},
    {"cluster", "WCKeyUtilizationByUser", "", "", UsageRows::kCluster, kNoKeys},
    {"job", "SizesByAccount", "Job Sizes", kSizesOf, UsageRows::kJobSizes},
    {"job", "SizesByAccountAndWcKey", "", "", UsageRows::kCluster, kNoKeys},
    {"job", "SizesByWckey", "", "", UsageRows::kCluster, kNoKeys},
    {"reservation", "Utilization", "", "", UsageRows::kCluster,
     "XCE keeps no history of reservations; 'scontrol show reservation' lists the current ones"},
    {"user", "TopUsage", "", "cluster,login,proper,accounts,used,energy", UsageRows::kUsers},
};

struct Question : UsageQuestion {
  const Report* report = nullptr;
  const Unit* unit = &kUnits[0];
  std::string format;
};

// "start=2027-01-20", "users=ann,bob", "group".
int read_option(const std::string& word, int64_t now_ms, Question* to) {
  const size_t equals = std::min(word.find('='), word.size());
  const std::string name = word.substr(0, equals);
  const std::string value = word.substr(std::min(equals + 1, word.size()));
  if (name.empty()) return complain(" Unknown condition: " + word);
  const bool is_flag = equals == word.size();
  if (begins_with("clusters", name) || (is_flag && begins_with("all_clusters", name))) return 0;
  if (is_flag && begins_with("tree", name)) {
    to->tree = true;
  } else if (is_flag && begins_with("flatview", name)) {
    to->flat = true;
  } else if (is_flag && begins_with("acctasparent", name)) {
    to->as_parent = true;
  } else if (begins_with("start", name) || begins_with("end", name)) {
    const auto when = parse_when(value, now_ms);
    if (!when.ok()) return complain(std::string(when.status().message()));
    (begins_with("start", name) ? to->period.since_ms : to->period.until_ms) = *when;
  } else if (begins_with("accounts", name)) {
    to->accounts = cli::split_commas(value);
  } else if (begins_with("users", name)) {
    to->users.clear();
    for (const UserName& user : typed_users(value)) to->users.push_back(user.text());
  } else if (begins_with("partitions", name)) {
    to->queues = cli::split_commas(value);
  } else if (begins_with("format", name)) {
    to->format = value;
  } else if (begins_with("topcount", name)) {
    if (!absl::SimpleAtoi(value, &to->most)) return complain("topcount must be a number");
  } else if (begins_with("group", name)) {
    to->group = true;
  } else {
    return complain(" Unknown condition: " + word);
  }
  return 0;
}

int read_question(const Given& given, int64_t now_ms, Question* to) {
  const auto midnight = parse_when("today", now_ms), yesterday = parse_when("yesterday", now_ms);
  if (!midnight.ok() || !yesterday.ok())
    return complain("cannot determine the default report period");
  to->period.since_ms = *yesterday;
  to->period.until_ms = *midnight;
  if (given.words.size() < 2)
    return complain(
        "specify a report, e.g. 'cluster utilization', 'user top' or 'job sizesbyaccount'");
  for (const Report& report : kReports)
    if (to->report == nullptr && begins_with(report.type, given.words[0]) &&
        begins_with(report.name, given.words[1]))
      to->report = &report;
  if (to->report == nullptr)
    return complain("Not valid report " + given.words[0] + " " + given.words[1]);
  if (*to->report->instead != '\0')
    return complain(std::string(to->report->name) + ": " + to->report->instead);
  to->rows = to->report->rows;
  if (given.has("tres")) to->resources = cli::split_commas(given.text("tres"));
  if (given.has("time")) {
    const auto* const unit =
        std::find_if(std::begin(kUnits), std::end(kUnits),
                     [&](const Unit& one) { return begins_with(one.name, given.text("time")); });
    if (unit == std::end(kUnits)) return complain("Invalid time format: " + given.text("time"));
    to->unit = unit;
    to->in_percent = unit->parts;
  }
  for (size_t i = 2; i < given.words.size(); ++i)
    if (const int code = read_option(given.words[i], now_ms, to); code != 0) return code;
  if (to->rows == UsageRows::kCluster && !(to->accounts.empty() && to->users.empty()))
    return complain("the cluster's utilization has no accounts or users");
  if (*to->report->type != 'u') to->most = SIZE_MAX;
  return 0;
}

std::string default_report_format(const Question& question, bool tres) {
  std::string format = question.report->format;
  if (tres) {
    format = absl::StrReplaceAll(format, {{"used,energy", "tresname,used"},
                                          {"allocated", "tresname,allocated"},
                                          {"account,", "account%9,"},
                                          {"part", "totalcount,part"}});
  }
  return question.tree ? absl::StrReplaceAll(format, {{"accounts", "accounts%-20"}}) : format;
}

std::vector<Field<UseRow>> report_fields(bool tres) {
  constexpr std::array<std::pair<const char*, const char*>, 6> kTresHeaders = {
      {{"Size1", "0-49 TRES"},
       {"Size2", "50-249 TRES"},
       {"Size3", "250-499 TRES"},
       {"Size4", "500-999 TRES"},
       {"Size5", ">= 1000 TRES"},
       {"PlannedDown", "Planned Down"}}};
  std::vector<Field<UseRow>> fields(std::begin(kFields), std::end(kFields));
  for (Field<UseRow>& field : fields) {
    for (const auto& [name, header] : kTresHeaders) {
      if (tres && same_name(field.name, name)) field.header = header;
    }
  }
  return fields;
}

// Widens the columns of figures, so that none is cut.
void fit_figures(const std::vector<UseRow>& rows, const Unit& unit,
                 std::vector<Column<UseRow>>* columns) {
  for (Column<UseRow>& column : *columns) {
    const auto is_named = [&](const char* name) { return same_name(column.field->name, name); };
    constexpr std::array kTexts = {"Cluster", "Login", "Proper", "Accounts", "TresName"};
    if (column.field == nullptr || std::any_of(kTexts.begin(), kTexts.end(), is_named)) continue;
    int& width = column.asked.width;
    if (unit.parts && unit.seconds != 0) width = std::max(width, 17);
    for (const UseRow& row : rows) {
      width = std::max(width, static_cast<int>(column.field->text(row).size()));
    }
  }
}

std::string report_heading(const Question& question, const Facts& facts, report::Period period,
                           bool tres) {
  const std::string line = std::string(80, '-') + "\n";
  std::string out =
      absl::StrCat(line,
                   *question.report->type == 'u' ? absl::StrCat("Top ", question.most, " Users")
                                                 : question.report->title,
                   " ", time_text(facts, period.since_ms, ""), " - ",
                   time_text(facts, period.until_ms - 1000, ""));
  if (question.rows != UsageRows::kCluster) {
    absl::StrAppend(&out, " (", (period.until_ms - period.since_ms) / 1000, " secs)");
  }
  if (question.rows == UsageRows::kJobSizes) {
    if (tres) absl::StrAppend(&out, "\nTRES type is ", question.resources.front());
    out += "\nTime reported in ";
  } else {
    out += "\nUsage reported in ";
    if (question.unit->seconds != 0) out += tres ? "TRES " : "CPU ";
  }
  return absl::StrCat(out, question.unit->words, "\n", line);
}

int run(const Given& given) {
  const auto session = connect();
  if (!session.ok()) return complain(kCall, session.status());
  const auto facts = read_facts(**session);
  if (!facts.ok()) return complain(kCall, facts.status());
  Question question;
  if (const int code = read_question(given, facts->now_ms, &question); code != 0) return code;
  if (!question.accounts.empty()) {
    const auto names = StoredNames::read(**session);
    if (!names.ok()) return complain(kCall, names.status());
    names->correct_accounts(&question.accounts);
  }
  const bool tres = given.has("tres");
  if (const std::string error = resources_error(question); !error.empty()) return complain(error);
  if (question.format.empty()) question.format = default_report_format(question, tres);
  const std::vector<Field<UseRow>> fields = report_fields(tres);
  std::vector<std::string> unknown;
  auto columns =
      columns_of(Fields<UseRow>(fields), Spelling::kBeginnings, question.format, &unknown);
  if (!unknown.empty()) return complain(" Unknown field '" + unknown[0] + "'");
  const auto usage = read_usage_lines(**session, question, facts->now_ms);
  if (!usage.ok()) return complain(kCall, usage.status());
  for (const CodedText& notice : usage->notices) cli::complain("warning: " + notice.text());
  if (question.rows != UsageRows::kCluster)
    cli::warn_of_private_usage(**session, question.rows == UsageRows::kJobSizes);
  std::vector<UseRow> rows;
  for (const UsageLine& line : usage->lines) rows.push_back({line, question.unit});
  fit_figures(rows, *question.unit, &columns);
  const Look look = parsed_look(given, &columns);
  if (look.header) cli::print(report_heading(question, *facts, usage->covered, tres));
  cli::print(render(columns, rows, look));
  return 0;
}

}  // namespace

Command sreport() {
  constexpr Option::Value kNo = Option::kNo, kNeeded = Option::kNeeded;
  constexpr Effect kHonoured = Effect::kHonoured, kHarmless = Effect::kHarmless;
  Command command{
      "sreport",
      {
          {"all_clusters", 'a', kNo, kHarmless, "", "XCE has only one cluster"},
          {"cluster", 'M', kNeeded, Effect::kHonoured, "",
           "fail unless this is the cluster's name"},
          {"federation", 0, kNo, kHarmless, "FEDERATION", "XCE has only one cluster"},
          {"immediate", 'i', kNo, kHarmless, "", "sreport never asks for confirmation"},
          {"local", 0, kNo, kHarmless, "LOCAL", "XCE has only one cluster"},
          {"noheader", 'n', kNo, kHonoured, "", "omit the header"},
          {"parsable", 'p', kNo, kHonoured, "",
           "separate the columns with '|', and end each line with '|'"},
          {"parsable2", 'P', kNo, kHonoured, "", "separate the columns with '|'"},
          {"quiet", 'Q', kNo, kHarmless, "", "sreport prints no informational messages"},
          {"sort", 's', kNo, Effect::kRefused, "", "sort the output of --parsable2 instead"},
          {"time", 't', kNeeded, kHonoured, "",
           "unit of time in the report, e.g. Seconds, Minutes, Hours or Percent"},
          {"tres", 'T', kNeeded, kHonoured, "TRES",
           "resources to report: cpu, mem, node, billing, gres/gpu, gres/gpu:TYPE or ALL"},
          {"verbose", 'v', kNo, kHonoured, "", "print the options in effect"},
      },
      run};
  command.variables = "SREPORT_";
  command.words = "cluster|job|user REPORT [start=TIME] [end=TIME] [users=...]";
  return command;
}

}  // namespace xce::slurm
