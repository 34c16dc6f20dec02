#include "slurm/commands/sreport_usage.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "common/base/status_macros.h"
#include "libxce/client/site_reports.h"
#include "libxce/client/usage_report.h"
#include "model/codes/ledger.h"
#include "model/report/job_usage.h"
#include "model/report/tallies.h"

namespace xce::slurm {
namespace {

constexpr std::array kReportedTres = {"cpu", "mem", "node", "billing", "gres/gpu"};

uint64_t tres_amount(const std::vector<TimeUsed>& amounts, const std::string& resource) {
  uint64_t sum = 0;
  for (const TimeUsed& one : amounts) {
    if (absl::EqualsIgnoreCase(one.resource, resource)) sum = saturating_add(sum, one.seconds);
  }
  return sum;
}

// As in Slurm, ALL omits "node".
std::vector<std::string> expand_tres(const std::vector<std::string>& typed,
                                     const std::vector<std::string>& gpu_types) {
  std::vector<std::string> resources;
  const auto add = [&resources](const std::string& name) {
    const std::string lower = absl::AsciiStrToLower(name);
    if (!absl::c_linear_search(resources, lower)) resources.push_back(lower);
  };
  for (const std::string& name : typed) {
    if (absl::EqualsIgnoreCase(name, "all")) {
      for (const char* const one : {"cpu", "mem", "billing", "gres/gpu"}) add(one);
      for (const std::string& type : gpu_types) add(type);
    } else {
      add(name);
    }
  }
  return resources;
}

// The hosts of the whole cluster, or for its utilization those of the question's partitions.
absl::StatusOr<report::SiteReport> read_tres_capacity(cli::Session& session,
                                                      const UsageQuestion& question,
                                                      int64_t now_ms) {
  report::SiteQuery query{&report::utilization_topic()};
  query.filter.period = question.period;
  if (question.rows == UsageRows::kCluster) query.filter.queues = question.queues;
  const auto read = [&](xcecli_ctx_t ctx, report::SiteReport* out) {
    return client::site_report(ctx, query, now_ms, out);
  };
  return session.read<report::SiteReport>("cannot read the capacity", read);
}

// The seconds of each resource that the hosts had.
std::vector<TimeUsed> tres_capacity_of(const report::SiteReport& site) {
  std::vector<TimeUsed> capacity;
  for (const std::string& resource : site.total.resources()) {
    const double seconds = site.total.seconds(site.query.topic->sum, resource);
    capacity.push_back({resource, static_cast<uint64_t>(std::min(seconds, 0x1p63))});
  }
  return capacity;
}

// With the whole and the cluster's mean amount of the resource.
UsageLine line_of_tres(const report::SiteReport& site, const std::string& resource) {
  UsageLine line{"", "", resource};
  line.total = static_cast<double>(tres_amount(tres_capacity_of(site), resource));
  const int64_t since_ms = std::max(site.covered.since_ms, site.recorded_since_ms);
  if (const int64_t seconds = site.covered.until_ms / 1000 - since_ms / 1000; seconds > 0)
    line.count = static_cast<uint64_t>(std::llround(line.total / static_cast<double>(seconds)));
  return line;
}

// Slurm counts a reservation as allocated, and has no column for drained hosts.
UsageLines cluster_utilization(const UsageQuestion& question, const report::SiteReport& site) {
  using report::CapacityPart;
  UsageLines out{site.covered, {}, site.notices};
  if (site.covered.until_ms < site.recorded_since_ms) return out;
  for (const std::string& resource :
       expand_tres(question.resources, report::gpu_types(tres_capacity_of(site)))) {
    const auto sum = [&](std::initializer_list<CapacityPart> parts) {
      double seconds = 0;
      for (const std::string& name : site.total.resources()) {
        if (!absl::EqualsIgnoreCase(name, resource)) continue;
        for (const CapacityPart part : parts)
          seconds += site.total.seconds(report::kCapacityPartNames[part], name);
      }
      return seconds;
    };
    UsageLine& line = out.lines.emplace_back(line_of_tres(site, resource));
    line.used = sum({CapacityPart::kAllocated, CapacityPart::kReserved});
    line.down = sum({CapacityPart::kDown, CapacityPart::kDrained, CapacityPart::kUnknown});
    line.planned_down = sum({CapacityPart::kMaintenance, CapacityPart::kPowering});
  }
  return out;
}

// Slurm's tree starts at "root", whose own jobs are those without an account.
std::vector<report::Row> rows_by_account(const UsageQuestion& question,
                                         const report::Report& usage) {
  const auto is_root = [](const report::Row& row) {
    return row.account.empty() || row.account == report::kTopAccount;
  };
  const bool totals = question.users.empty();  // the usage of some users is not an account's total
  const bool from_root =
      question.accounts.empty() || absl::c_linear_search(question.accounts, report::kTopAccount);
  std::vector<report::Row> rows;
  if (totals && from_root && !usage.rows.empty())
    rows.emplace_back(usage.total).account = report::kTopAccount;
  for (const report::Row& row : usage.rows) {
    if (row.account_total && (!totals || is_root(row))) continue;
    rows.push_back(row);
    if (from_root && !is_root(row)) ++rows.back().depth;
  }
  absl::c_stable_partition(rows, is_root);
  if (question.tree && totals) {
    for (report::Row& row : rows) row.account.insert(0, row.depth, ' ');
  }
  return rows;
}

std::vector<report::Row> rows_by_user(const UsageQuestion& question, const report::Report& usage,
                                      const std::string& ranked_by) {
  std::vector<report::Row> rows;
  std::map<std::string, size_t> first_row_of;
  for (const report::Row& row : usage.rows) {
    if (row.account_total) continue;
    if (!question.accounts.empty() && !absl::c_linear_search(question.accounts, row.account)) {
      continue;
    }
    const auto [first, is_new] = first_row_of.try_emplace(row.user, rows.size());
    if (is_new || !question.group) {
      rows.push_back(row);
      continue;
    }
    report::Row& sum = rows[first->second];
    sum.account += (sum.account.empty() ? "" : ", ") + row.account;
    for (const TimeUsed& more : row.used) report::add_seconds(more, &sum.used);
  }
  absl::c_stable_sort(rows, [&](const report::Row& a, const report::Row& b) {
    return tres_amount(a.used, ranked_by) > tres_amount(b.used, ranked_by);
  });
  rows.resize(std::min(rows.size(), question.most));
  return rows;
}

// The line of the report on job sizes that counts the jobs of a selected account, if any.
std::optional<std::string> job_sizes_line(const UsageQuestion& question,
                                          const report::AccountTree& tree,
                                          const std::string& account) {
  const std::vector<std::string>& named = question.accounts;
  if (named.empty() && (question.flat || !question.as_parent)) return account;
  const std::vector<std::string> path = tree.path_to(account);
  size_t level = path.size() - 1;
  while (level > 0 && !absl::c_linear_search(named, path[level])) --level;
  const bool is_own = level + 1 == path.size();
  if (question.flat) return is_own ? std::optional(account) : std::nullopt;
  if (question.as_parent) return is_own ? std::nullopt : std::optional(path[level + 1]);
  return path[level];
}

// The ledger has no sizes, so this reads the jobs.
absl::StatusOr<UsageLines> read_job_sizes(cli::Session& session, UsageQuestion question,
                                          int64_t now_ms) {
  ASSIGN_OR_RETURN(const auto policies,
                   session.read<std::vector<Policy>>("cannot list accounts", client::policies));
  const report::AccountTree tree(policies);
  const std::string& resource = question.resources.front();
  std::map<std::string, UsageLine> lines;
  double total = 0;
  const auto add = [&](const LedgerRow& attempt) {
    const uint64_t used = tres_amount(attempt.used, resource);
    if (used == 0 || !report::selects(question, tree, attempt)) return;
    const auto account = job_sizes_line(question, tree, attempt.account);
    if (!account) return;
    const uint64_t size = used / std::max<uint64_t>(tres_amount(attempt.used, "wall"), 1);
    const auto seconds = static_cast<double>(used);
    UsageLine& line = lines[*account];
    line.by_size[absl::c_upper_bound(kJobSizeBounds, size) - kJobSizeBounds.begin()] += seconds;
    line.used += seconds;
    total += seconds;
  };
  UsageLines out;
  out.covered = question.period;
  question.period.until_ms = std::min(question.period.until_ms, now_ms);
  const auto read = [&](xcecli_ctx_t ctx) {
    return client::usage_of_jobs(ctx, question, 0, add, &out.notices);
  };
  RETURN_IF_ERROR(session.call("cannot list jobs", read).status());
  for (const auto& [account, line] : lines) {
    out.lines.push_back({account, "", resource, line.used, total, 0, line.by_size});
  }
  return out;
}

}  // namespace

std::string resources_error(const UsageQuestion& question) {
  const std::vector<std::string> resources = expand_tres(question.resources, {});
  if (resources.empty()) return "No valid TRES given";
  for (const std::string& name : resources) {
    if (absl::c_linear_search(kReportedTres, name)) continue;
    if (absl::StartsWith(name, report::kGpuTypePrefix) && name != report::kGpuTypePrefix) continue;
    return "--tres: XCE does not record '" + name +
           "'; use cpu, mem, node, billing, gres/gpu, gres/gpu:TYPE or ALL";
  }
  const bool too_many = question.rows == UsageRows::kJobSizes && resources.size() > 1;
  return too_many ? "--tres: a job report takes only one resource" : "";
}

absl::StatusOr<UsageLines> read_usage_lines(cli::Session& session, const UsageQuestion& question,
                                            int64_t now_ms) {
  if (question.rows == UsageRows::kJobSizes) return read_job_sizes(session, question, now_ms);
  now_ms = now_ms / 1000 * 1000;  // Slurm's times are whole seconds, and "end=now" is the present
  ASSIGN_OR_RETURN(const auto site, read_tres_capacity(session, question, now_ms));
  if (question.rows == UsageRows::kCluster) return cluster_utilization(question, site);
  const auto read = [&](xcecli_ctx_t ctx, report::Report* out) {
    return client::usage_report(ctx, question, now_ms, out);
  };
  ASSIGN_OR_RETURN(auto usage, session.read<report::Report>("cannot read the usage", read));
  const auto has_only_pool_hosts = [](const report::Row& row) {
    return report::has_pool_hosts(row) && row.attempts == 0 && tres_amount(row.used, "node") == 0;
  };
  usage.rows.erase(std::remove_if(usage.rows.begin(), usage.rows.end(), has_only_pool_hosts),
                   usage.rows.end());
  std::vector<TimeUsed> known = tres_capacity_of(site);
  known.insert(known.end(), usage.total.used.begin(), usage.total.used.end());
  const std::vector<std::string> resources =
      expand_tres(question.resources, report::gpu_types(known));

  const std::vector<report::Row> rows = question.rows == UsageRows::kAccounts
                                            ? rows_by_account(question, usage)
                                            : rows_by_user(question, usage, resources.front());
  UsageLines out{usage.covered, {}, usage.notices};
  for (const CodedText& notice : site.notices)
    if (question.in_percent && notice.is(code::kRecordsBeginLater)) out.notices.push_back(notice);
  for (const report::Row& row : rows) {
    for (const std::string& resource : resources) {
      UsageLine& line = out.lines.emplace_back(line_of_tres(site, resource));
      line.account = row.account;
      line.user = row.user;
      line.used = static_cast<double>(tres_amount(row.used, resource));
    }
  }
  return out;
}

}  // namespace xce::slurm
