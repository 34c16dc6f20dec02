// sreport: what users and accounts have used within a time, by the history of jobs.
#include <pwd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "frontend/session/terminal.h"
#include "frontend/text/labels.h"
#include "libxce/base/status_macros.h"
#include "libxce/client/implicit_fields.h"
#include "slurm/commands.h"
#include "slurm/display/account_tree.h"
#include "slurm/display/attempt_rows.h"
#include "slurm/display/show.h"
#include "slurm/submit/when.h"

namespace xce::slurm {
namespace {

constexpr char kCall[] = "slurmdb_report";
constexpr std::array<uint32_t, 4> kSizes = {50, 250, 500, 1000};  // processors of a job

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

// Seconds of processors, unless said otherwise.
struct UseRow {
  std::string account, user;
  double used = 0, total = 0;  // total: what there was
  std::array<double, kSizes.size() + 1> by_size = {};
  const Unit* unit = nullptr;

  std::string text(double seconds) const {
    std::string out =
        unit->seconds == 0 ? "" : absl::StrFormat("%.0f", seconds / std::max(unit->seconds, 1));
    if (!unit->parts) return out;
    const std::string part = absl::StrFormat("%.2f%%", total == 0 ? 0 : seconds * 100 / total);
    return out.empty() ? part : out + "(" + part + ")";
  }
};

std::string full_name(const std::string& user) {
  const passwd* const found = ::getpwnam(user.c_str());
  const std::string name = found == nullptr ? "" : found->pw_gecos;
  return name.substr(0, name.find(','));
}

#define TEXT(...) []([[maybe_unused]] const UseRow& row) -> std::string { return __VA_ARGS__; }
constexpr auto kNone = TEXT(row.text(0));
constexpr Field<UseRow> kFields[] = {
    {"Cluster", 0, "Cluster", 9, TEXT(kClusterName)},
    {"Login", 0, "Login", 9, TEXT(row.user)},
    {"Proper", 0, "Proper Name", 15, TEXT(full_name(row.user))},
    {"Accounts", 0, "Account", 15, TEXT(row.account)},
    {"Used", 0, "Used", 8, TEXT(row.text(row.used))},
    {"Energy", 0, "Energy", 8, TEXT("0")},
    {"TresCount", 0, "TRES Count", 10, TEXT("0")},
    {"TresName", 0, "TRES Name", 14, TEXT("cpu")},
    {"Allocated", 0, "Allocated", 8, TEXT(row.text(row.used))},
    {"Down", 0, "Down", 8, kNone},
    {"PlannedDown", 0, "PLND Down", 8, kNone},
    {"Idle", 0, "Idle", 8, TEXT(row.text(std::max(row.total - row.used, 0.0)))},
    {"Planned", 0, "Planned", 8, kNone},
    {"OverCommitted", 0, "Over Comm", 8, kNone},
    {"Reported", 0, "Reported", 8, TEXT(row.text(row.total))},
    {"Size1", 0, "0-49 CPUs", 13, TEXT(row.text(row.by_size[0]))},
    {"Size2", 0, "50-249 CPUs", 13, TEXT(row.text(row.by_size[1]))},
    {"Size3", 0, "250-499 CPUs", 13, TEXT(row.text(row.by_size[2]))},
    {"Size4", 0, "500-999 CPUs", 13, TEXT(row.text(row.by_size[3]))},
    {"Size5", 0, ">= 1000 CPUs", 13, TEXT(row.text(row.by_size[4]))},
    {"Part", 0, "% of cluster", 12,
     TEXT(absl::StrFormat("%.2f%%", row.total == 0 ? 0 : row.used * 100 / row.total))},
};
#undef TEXT

struct Report {
  const char *type, *name, *title, *format;
  enum { kCluster, kAccounts, kUsers } rows = kCluster;
  const char* instead = "";  // of what XCE cannot tell
};
constexpr char kSizesOf[] = "cluster,account,size1,size2,size3,size4,size5,part";
constexpr char kNoKeys[] = "XCE does not support workload keys (wckeys); use a report by account";
constexpr Report kReports[] = {
    {"cluster", "Utilization", "Cluster Utilization",
     "cluster,allocated,down,planneddown,idle,planned,reported"},
    {"cluster", "AccountUtilizationByUser", "Cluster/Account/User Utilization",
     "cluster,accounts,login,proper,used,energy", Report::kAccounts},
    {"cluster", "UserUtilizationByAccount", "Cluster/User/Account Utilization",
     "cluster,login,proper,accounts,used,energy", Report::kUsers},
    {"cluster", "UserUtilizationByWckey", "", "", Report::kCluster, kNoKeys},
    {"cluster", "WCKeyUtilizationByUser", "", "", Report::kCluster, kNoKeys},
    {"job", "SizesByAccount", "Job Sizes", kSizesOf, Report::kAccounts},
    {"job", "SizesByAccountAndWcKey", "", "", Report::kCluster, kNoKeys},
    {"job", "SizesByWckey", "", "", Report::kCluster, kNoKeys},
    {"reservation", "Utilization", "", "", Report::kCluster,
     "XCE keeps no history of reservations; 'scontrol show reservation' lists the current ones"},
    {"user", "TopUsage", "Top 10 Users", "cluster,login,proper,accounts,used,energy",
     Report::kUsers},
};

struct Question {
  const Report* report = nullptr;
  const Unit* unit = &kUnits[0];
  int64_t since_ms = 0, until_ms = 0;
  std::vector<std::string> accounts, users, queues;
  std::string format;
  size_t most = 10;
  bool group = false;
};

// "start=2027-01-20", "users=ann,bob", "group".
int read_option(const std::string& word, int64_t now_ms, Question* to) {
  const size_t equals = std::min(word.find('='), word.size());
  const std::string name = word.substr(0, equals);
  const std::string value = word.substr(std::min(equals + 1, word.size()));
  if (name.empty()) return complain(" Unknown condition: " + word);
  for (const char* const harmless :
       {"clusters", "all_clusters", "tree", "flatview", "acctasparent"})
    if (begins_with(harmless, name)) return 0;
  if (begins_with("start", name) || begins_with("end", name)) {
    const auto when = parse_when(value, now_ms);
    if (!when.ok()) return complain(std::string(when.status().message()));
    (begins_with("start", name) ? to->since_ms : to->until_ms) = *when;
  } else if (begins_with("accounts", name)) {
    to->accounts = cli::split_commas(value);
  } else if (begins_with("users", name)) {
    to->users = cli::split_commas(value);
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
  to->since_ms = *yesterday;
  to->until_ms = *midnight;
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
  if (given.has("time")) {
    const auto* const unit =
        std::find_if(std::begin(kUnits), std::end(kUnits),
                     [&](const Unit& one) { return begins_with(one.name, given.text("time")); });
    if (unit == std::end(kUnits)) return complain("Invalid time format: " + given.text("time"));
    to->unit = unit;
  }
  for (size_t i = 2; i < given.words.size(); ++i)
    if (const int code = read_option(given.words[i], now_ms, to); code != 0) return code;
  return 0;
}

// Whether attempts that the job's record no longer lists may have run within the period.
bool lacks_attempts(const Job& job, int64_t since_ms, int64_t until_ms) {
  std::vector<int64_t> kept_starts_ms;
  for (const Attempt& attempt : job.attempts->earlier)
    if (attempt.start_ms != 0) kept_starts_ms.push_back(attempt.start_ms);
  if (job.start_ms != 0) kept_starts_ms.push_back(job.start_ms);
  return kept_starts_ms.size() < job.starts && job.submit_ms < until_ms &&
         (kept_starts_ms.empty() || kept_starts_ms.front() > since_ms);
}

// Adds a row without a user for each account, which includes its sub-accounts. It is followed by
// the account's users, and then by the sub-accounts.
std::vector<UseRow> with_account_totals(const std::vector<UseRow>& rows, const AccountTree& tree,
                                        const std::vector<std::string>& tops) {
  std::map<std::vector<std::string>, std::vector<UseRow>> by_path;
  for (const UseRow& row : rows) {
    const std::vector<std::string> own = tree.path_to(row.account);
    for (auto path = own; !path.empty() && tree.is_within(path.back(), tops); path.pop_back()) {
      std::vector<UseRow>& group = by_path[path];
      if (group.empty()) group.push_back({path.back(), "", 0, row.total, {}, row.unit});
      group.front().used += row.used;
    }
    by_path[own].push_back(row);
  }
  std::vector<UseRow> out;
  for (const auto& [path, group] : by_path) out.insert(out.end(), group.begin(), group.end());
  return out;
}

absl::StatusOr<std::vector<UseRow>> read(cli::Session& session, const Question& question,
                                         int64_t now_ms) {
  ASSIGN_OR_RETURN(const auto hosts,
                   session.read<std::vector<Host>>("cannot list hosts", client::hosts));
  UseRow all;
  all.unit = question.unit;
  const int64_t until_ms = std::min(question.until_ms, now_ms);
  for (const Host& host : hosts)
    all.total += host.attrs.cpus * std::max<double>(until_ms - question.since_ms, 0) / 1000;

  ASSIGN_OR_RETURN(const auto policies,
                   session.read<std::vector<Policy>>("cannot list accounts", client::policies));
  const AccountTree tree(policies);
  Choice choice;
  if (question.accounts.size() == 1 && !tree.has_children(question.accounts[0]))
    choice.accounts = question.accounts;  // lets the controller select the jobs
  choice.users = question.users;
  choice.queues = question.queues;
  std::map<std::pair<std::string, std::string>, UseRow> rows;
  const auto add_attempt = [&](const Job& job) {
    const int64_t from = std::max(job.start_ms, question.since_ms);
    const int64_t to = std::min(job.end_ms != 0 ? job.end_ms : now_ms, until_ms);
    if (job.start_ms == 0 || from >= to) return;
    const double used = static_cast<double>(to - from) / 1000 * cpus_of(job);
    const bool by_account = question.report->rows != Report::kUsers || !question.group;
    const bool by_user = *question.report->type != 'j';
    UseRow& row = rows[{by_account ? job.spec.account.get() : "", by_user ? job.spec.user : ""}];
    const size_t size =
        std::upper_bound(kSizes.begin(), kSizes.end(), cpus_of(job)) - kSizes.begin();
    row.used += used;
    row.by_size[size] += used;
    all.used += used;
  };
  std::set<JobId> alive, incomplete;
  const auto add = [&](const Job& job) {
    if (!tree.is_within(job.spec.account, question.accounts)) return;
    // A job that ends between the two listings is in both.
    if (!choice.takes(job) || alive.count(job.id) != 0) return;
    if (!is_ended(job.state) && job.starts != 0) alive.insert(job.id);
    if (lacks_attempts(job, question.since_ms, until_ms)) incomplete.insert(job.id);
    for (const Job& earlier : earlier_attempts(job)) add_attempt(earlier);
    add_attempt(job);
  };
  JobFilter filter = choice.filter();
  client::set_implicit(session.ctx(), client::kImplicitSubmitBound, true);  // only saves work
  filter.submitted_until_ms = until_ms + 1;
  filter.states = cli::kAliveStates;
  RETURN_IF_ERROR(read_jobs(session, filter, {}, false, add));
  filter.states = 0;
  filter.since_ms = question.since_ms;
  RETURN_IF_ERROR(read_jobs(session, filter, {}, true, add));
  if (!incomplete.empty())
    cli::complain(absl::StrCat("warning: the usage may be too low, because the oldest attempts of ",
                               incomplete.size(), " job(s) are no longer recorded, e.g. of job ",
                               *incomplete.begin()));

  if (question.report->rows == Report::kCluster) return std::vector<UseRow>{all};
  std::vector<UseRow> out;
  for (auto& [who, row] : rows) {
    row.account = who.first;
    row.user = who.second;
    row.total = *question.report->type == 'j' ? all.used : all.total;
    row.unit = question.unit;
    out.push_back(std::move(row));
  }
  // The usage of some users is not an account's total.
  if (same_name(question.report->name, "AccountUtilizationByUser") && question.users.empty())
    return with_account_totals(out, tree, question.accounts);
  if (question.report->rows == Report::kUsers)
    std::stable_sort(out.begin(), out.end(),
                     [](const UseRow& a, const UseRow& b) { return a.used > b.used; });
  if (*question.report->type == 'u') out.resize(std::min(out.size(), question.most));
  return out;
}

int run(const Given& given) {
  if (given.has("tres") && !same_name(given.text("tres"), "cpu"))
    return complain("--tres: only cpu is supported");
  const auto session = connect();
  if (!session.ok()) return complain(kCall, session.status());
  const auto facts = read_facts(**session);
  if (!facts.ok()) return complain(kCall, facts.status());
  Question question;
  if (const int code = read_question(given, facts->now_ms, &question); code != 0) return code;
  const std::string format = question.format.empty() ? question.report->format : question.format;
  std::vector<std::string> unknown;
  auto columns = columns_of(Fields<UseRow>(kFields), Spelling::kBeginnings, format, &unknown);
  if (!unknown.empty()) return complain(" Unknown field '" + unknown[0] + "'");
  if (question.unit->parts)
    for (auto& column : columns) column.asked.width = std::max(column.asked.width, 17);
  const Look look = parsed_look(given, &columns);
  const auto rows = read(**session, question, facts->now_ms);
  if (!rows.ok()) return complain(kCall, rows.status());
  const std::string line(80, '-');
  if (look.header)
    cli::print(absl::StrCat(line, "\n", question.report->title, " ",
                            time_text(*facts, question.since_ms, ""), " - ",
                            time_text(*facts, question.until_ms - 1000, ""),
                            "\nUsage reported in CPU ", question.unit->words, "\n", line, "\n"));
  cli::print(render(columns, *rows, look));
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
          {"cluster", 'M', kNeeded, kHarmless, "", "XCE has only one cluster"},
          {"federation", 0, kNo, kHarmless, "FEDERATION", "XCE has only one cluster"},
          {"local", 0, kNo, kHarmless, "LOCAL", "XCE has only one cluster"},
          {"noheader", 'n', kNo, kHonoured, "", "omit the header"},
          {"parsable", 'p', kNo, kHonoured, "",
           "separate the columns with '|', and end each line with '|'"},
          {"parsable2", 'P', kNo, kHonoured, "", "separate the columns with '|'"},
          {"quiet", 'Q', kNo, kHarmless, "", "sreport prints no informational messages"},
          {"time", 't', kNeeded, kHonoured, "",
           "unit of time in the report, e.g. Seconds, Minutes, Hours or Percent"},
          {"tres", 'T', kNeeded, kHonoured, "TRES", "resource to report; only cpu is supported"},
          {"verbose", 'v', kNo, kHonoured, "", "print the options in effect"},
      },
      run};
  command.variables = "SREPORT_";
  command.words = "cluster|job|user REPORT [start=TIME] [end=TIME] [users=...]";
  return command;
}

}  // namespace xce::slurm
