#include "model/report/report.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "model/accounting/budget.h"
#include "model/codes/client.h"
#include "model/codes/coded_status.h"
#include "model/tags/tags.h"

namespace xce::report {
namespace {

constexpr size_t kMaxListBytes = 4096;

absl::Status parse_list(const char* key, const std::string& text, std::vector<std::string>* names) {
  if (text.empty()) return absl::OkStatus();
  if (text.size() <= kMaxListBytes) {
    *names = absl::StrSplit(text, ',');
    if (!absl::c_linear_search(*names, "")) return absl::OkStatus();
  }
  return coded_status(absl::StatusCode::kInvalidArgument,
                      code::kInvalidReportList(key, kMaxListBytes));
}

void add_row(const LedgerRow& row, LedgerRow* sum) {
  for (const auto list : {&LedgerRow::used, &LedgerRow::failed, &LedgerRow::preempted}) {
    for (const TimeUsed& more : row.*list) add_seconds(more, &(sum->*list));
  }
  for (const auto count : {&LedgerRow::jobs, &LedgerRow::attempts, &LedgerRow::wait_s}) {
    sum->*count = saturating_add(sum->*count, row.*count);
  }
  sum->max_wait_s = std::max(sum->max_wait_s, row.max_wait_s);
}

}  // namespace

absl::StatusOr<Query> parse_query(const Options& options, int64_t now_ms) {
  const auto period = parse_period(options.period, now_ms);
  if (!period.ok()) return period.status();
  Query query;
  query.period = *period;
  std::vector<std::string> by = {"account", "user"};
  absl::Status status = parse_list("by", options.by, &by);
  status.Update(parse_list("account", options.account, &query.accounts));
  status.Update(parse_list("user", options.user, &query.users));
  status.Update(parse_list("queue", options.queue, &query.queues));
  if (!status.ok()) return status;
  for (const std::string& name : by) {
    if (name == "account" || name == "user" || name == "queue") continue;
    return coded_status(absl::StatusCode::kInvalidArgument, code::kInvalidReportGroup(name));
  }
  if (!options.tag.empty()) query.tags = split_tags(options.tag);
  if (const CodedText why = check_tags(query.tags); !why.empty()) {
    return coded_status(absl::StatusCode::kInvalidArgument, why);
  }
  query.by_account = absl::c_linear_search(by, "account");
  query.by_user = absl::c_linear_search(by, "user");
  query.by_queue = absl::c_linear_search(by, "queue");
  return query;
}

bool selects(const Query& query, const AccountTree& tree, const LedgerRow& row) {
  return (query.users.empty() || absl::c_linear_search(query.users, row.user)) &&
         (query.queues.empty() || absl::c_linear_search(query.queues, row.queue)) &&
         tree.is_within(row.account, query.accounts);
}

void Builder::add(const LedgerRow& usage) {
  unseen_accounts_.erase(
      std::remove(unseen_accounts_.begin(), unseen_accounts_.end(), usage.account),
      unseen_accounts_.end());
  if (!selects(query_, tree_, usage)) return;
  const auto [sum, is_new] =
      sums_.try_emplace({query_.by_account ? usage.account : "", query_.by_user ? usage.user : "",
                         query_.by_queue ? usage.queue : ""});
  Row& row = sum->second;
  if (is_new) std::tie(row.account, row.user, row.queue) = sum->first;
  add_row(usage, &row);
}

std::vector<Row> Builder::rows_with_account_totals() const {
  std::map<std::vector<std::string>, std::vector<Row>> by_path;  // the total comes first
  for (const auto& [key, own] : sums_) {
    std::vector<std::string> accounts = tree_.path_to(own.account);
    accounts.erase(accounts.begin());  // the root's total is the report's
    if (accounts.empty()) accounts.push_back(own.account);
    std::vector<std::string> path;
    for (size_t i = 0; i < accounts.size(); ++i) {
      if (path.empty() && !tree_.is_within(accounts[i], query_.accounts)) continue;
      path.push_back(accounts[i]);
      std::vector<Row>& group = by_path[path];
      if (group.empty()) {
        Row& total = group.emplace_back();
        total.account = accounts[i];
        total.parent = i == 0 ? "" : accounts[i - 1];
        total.account_total = true;
        total.depth = path.size() - 1;
      }
      add_row(own, &group.front());
    }
    if (!query_.by_user && !query_.by_queue) continue;
    std::vector<Row>& group = by_path[path];
    group.push_back(own);
    group.back().parent = group.front().parent;
    group.back().depth = path.size();
  }
  std::vector<Row> rows;
  for (auto& [path, group] : by_path) {
    for (Row& row : group) rows.push_back(std::move(row));
  }
  return rows;
}

Report Builder::finish(Period covered, int64_t now_ms) const {
  Report report;
  report.covered = covered;
  if (query_.by_account) report.rows = rows_with_account_totals();
  for (const auto& [key, row] : sums_) {
    add_row(row, &report.total);
    if (!query_.by_account) report.rows.push_back(row);
  }
  if (std::optional<CodedText> moved = period_notice(query_.period, covered, now_ms))
    report.notices.push_back(*std::move(moved));
  for (const std::string& account : unseen_accounts_) {
    if (!tree_.contains(account)) report.notices.push_back(code::kReportAccountUnknown(account));
  }
  return report;
}

void add_seconds(const TimeUsed& more, std::vector<TimeUsed>* sums) {
  const auto same =
      absl::c_find_if(*sums, [&](const TimeUsed& sum) { return sum.resource == more.resource; });
  if (same != sums->end()) {
    same->seconds = saturating_add(same->seconds, more.seconds);
  } else if (more.seconds != 0) {
    sums->push_back(more);
  }
}

std::vector<std::string> gpu_types(const std::vector<TimeUsed>& used) {
  std::vector<std::string> types;
  for (const TimeUsed& one : used) {
    if (absl::StartsWith(one.resource, kGpuTypePrefix)) types.push_back(one.resource);
  }
  absl::c_sort(types);
  return types;
}

double hours_of(const std::vector<TimeUsed>& used, const std::string& resource) {
  return static_cast<double>(used_seconds(used, resource)) / 3600 / (resource == "mem" ? 1024 : 1);
}

double pool_cost_of(const LedgerRow& row) { return hours_of(row.used, kPoolCostResource); }

bool has_pool_hosts(const LedgerRow& row) {
  return used_seconds(row.used, kPoolHostsResource) != 0;
}

uint64_t mean_wait_s(const LedgerRow& row) {
  return row.attempts == 0 ? 0 : row.wait_s / row.attempts;
}

}  // namespace xce::report
