// sshare: what accounts and users may have of the cluster, and what they had.
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "common/base/status_macros.h"
#include "frontend/session/caller.h"
#include "frontend/session/terminal.h"
#include "libxce/client/access.h"
#include "slurm/cluster_name.h"
#include "slurm/commands.h"
#include "slurm/display/budgets.h"
#include "slurm/display/print_json.h"
#include "slurm/display/read_shares.h"
#include "slurm/display/share_tree.h"
#include "slurm/display/show.h"

namespace xce::slurm {
namespace {

struct ShareRow {
  Json share;    // a row of share_tree()
  size_t depth;  // in the tree of accounts
  std::string account, user;
  Association of = {};  // with its budgets

  double number(const char* name) const { return share.value(name, 0.0); }
  // The column rounds it.
  std::string fraction(double value) const { return absl::StrFormat("%.20f", value); }
  bool is_root() const { return share_tree_parent(share).empty(); }
};

#define TEXT(...) []([[maybe_unused]] const ShareRow& row) -> std::string { return __VA_ARGS__; }
constexpr auto kNothing = TEXT("");

std::string level_text(const ShareRow& row) {
  if (row.is_root()) return "";
  const double used = row.number("used");
  return used == 0 ? "inf" : row.fraction(row.number("share") / used);
}

std::string fair_text(const ShareRow& row) {
  const auto share = row.share.find("fair_share");
  return share == row.share.end() || share->is_null() ? "" : row.fraction(share->get<double>());
}

// Slurm's value for the root differs from 0 only in a column so narrow that it gets an exponent.
std::string share_text(const ShareRow& row) {
  return row.fraction(row.is_root() ? 1.0 / UINT32_MAX : row.number("share"));
}

constexpr Field<ShareRow> kFields[] = {
    {"Account", 0, "Account", -20, TEXT(std::string(row.depth, ' ') + row.account)},
    {"Cluster", 0, "Cluster", 10, TEXT(cluster_name())},
    {"EffectvUsage", 0, "EffectvUsage", 13, TEXT(row.fraction(row.number("used")))},
    {"FairShare", 0, "FairShare", 10, fair_text},
    {"GrpTRESMins", 0, "GrpTRESMins", 30, TEXT(budgets_text(row.of.budgets))},
    {"GrpTRESRaw", 0, "GrpTRESRaw", 30, TEXT(used_minutes_text(row.of.used))},
    {"ID", 0, "ID", 6, kNothing},
    {"LevelFS", 0, "LevelFS", 10, level_text},
    {"NormShares", 0, "NormShares", 11, share_text},
    {"NormUsage", 0, "NormUsage", 11,
     TEXT(row.is_root() ? "" : row.fraction(row.number("cluster_used")))},
    {"Partition", 0, "Partition", 12, kNothing},
    {"RawShares", 0, "RawShares", 10,
     TEXT(row.is_root()          ? ""
          : row.of.parent_shares ? "parent"
                                 : absl::StrFormat("%.0f", row.number("shares")))},
    {"RawUsage", 0, "RawUsage", 11, TEXT(absl::StrFormat("%.0f", row.number("used_cpu_s")))},
    {"TRESRunMins", 0, "TRESRunMins", 30, kNothing},
    {"User", 0, "User", 10, TEXT(row.user)},
};
#undef TEXT

int run(const Given& given) {
  if (given.has("helpformat")) return cli::print(names_of(Fields<ShareRow>(kFields))), 0;
  std::string format = absl::StrJoin(given.texts("format"), ",");
  if (format.empty()) {
    format = absl::StrCat("account,user,", given.has("partition") ? "partition," : "",
                          "rawshares,normshares,rawusage,", given.has("long") ? "normusage," : "",
                          "effectvusage,fairshare",
                          given.has("long") ? ",levelfs,grptresmins,tresrunmins" : "");
  }
  std::vector<std::string> unknown;
  auto columns = columns_of(Fields<ShareRow>(kFields), Spelling::kBeginnings, format, &unknown);
  if (!unknown.empty())
    return complain(absl::StrCat("Invalid field requested: \"", unknown[0], "\""));
  const Look look = parsed_look(given, &columns);

  const auto session = connect();
  if (!session.ok()) return complain("slurm_associations_get_shares", session.status());
  for (Column<ShareRow>& column : columns) {
    const std::string_view name = column.field == nullptr ? "" : column.field->name;
    column.asked.numbers = name != "Account" && name != "User";
  }
  // Of the users only the one who asks, unless others are named.
  UserNames users = users_of(given);
  const std::vector<std::string> accounts = cli::split_commas(given.text("accounts"));
  if (users.empty() && !given.has("all"))
    users = {UserName::stored(
        client::caller_name(cli::read_access(**session).value_or(AccessInfo())))};
  const auto shares = read_shares(**session, accounts, users);
  if (!shares.ok()) return complain("slurm_associations_get_shares", shares.status());
  cli::warn_of_private_usage(**session);
  if (wants_json(given))  // Slurm's JSON has the accounts even with --Users
    return print_json(**session, given, "sshare", [&shares](int version) {
      return json::shares_content(*shares, version);
    });
  std::map<std::string, size_t> depths;  // of the accounts that are shown
  std::vector<ShareRow> rows;
  for (const json::Share& one : *shares) {
    if (one.user.empty() && given.has("Users")) continue;
    ShareRow row{one.share, 0, one.account, one.user, one.of};
    const auto above = depths.find(share_tree_parent(one.share));
    if (above != depths.end()) row.depth = above->second + 1;
    if (row.user.empty()) depths[row.account] = row.depth;
    rows.push_back(std::move(row));
  }
  cli::print(render(columns, rows, look));
  return 0;
}

}  // namespace

Command sshare() {
  constexpr Option::Value kNo = Option::kNo, kNeeded = Option::kNeeded;
  constexpr Effect kHonoured = Effect::kHonoured;
  return {
      "sshare",
      {
          {"accounts", 'A', kNeeded, kHonoured, "", "only these accounts"},
          {"all", 'a', kNo, kHonoured, "", "show all users"},
          {"clusters", 'M', kNeeded, Effect::kHonoured, "",
           "fail unless this is the cluster's name"},
          {"format", 'o', kNeeded, kHonoured, "", "columns to print, e.g. account,rawusage%12"},
          {"helpformat", 'e', kNo, kHonoured, "", "list the column names that --format accepts"},
          kJsonOption,
          {"long", 'l', kNo, kHonoured, "", "print more columns"},
          {"noheader", 'n', kNo, kHonoured, "", "omit the header"},
          {"parsable", 'p', kNo, kHonoured, "",
           "separate the columns with '|', and end each line with '|'"},
          {"parsable2", 'P', kNo, kHonoured, "", "separate the columns with '|'"},
          {"partition", 'm', kNo, kHonoured, "", "add a Partition column (always empty in XCE)"},
          {"user", 0, kNeeded, kHonoured, "", "same as --users"},
          {"users", 'u', kNeeded, kHonoured, "", "only these users"},
          {"Users", 'U', kNo, kHonoured, "", "show only users, not accounts"},
          {"verbose", 'v', kNo, kHonoured, "", "print the options in effect"},
          kYamlOption,
      },
      run};
}

}  // namespace xce::slurm
