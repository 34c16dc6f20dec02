#include "model/report/site_report.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/base/utf8.h"
#include "model/codes/client.h"
#include "model/codes/coded_status.h"
#include "model/codes/ledger.h"
#include "model/report/tallies.h"

namespace xce::report {
namespace {

constexpr size_t kMaxQuotedGroupBytes = 64;

// `name` is that of tally_name(), or only the measure if the resource is given.
void add_amount(const Topic& topic, const TimeUsed& amount, std::string resource, Figures* to) {
  const size_t space = std::min(amount.resource.find(' '), amount.resource.size());
  if (resource.empty())
    resource = amount.resource.substr(space == amount.resource.size() ? 0 : space + 1);
  if (resource == kAttempts) {
    to->attempts += amount.seconds;
    return;
  }
  const uint64_t per_s =
      topic.book == LedgerBook::kEfficiency ? efficiency_units_per_s(resource) : 1;
  const double seconds = static_cast<double>(amount.seconds) / static_cast<double>(per_s);
  std::map<std::string, double>& measures = to->by_resource[resource];
  measures[amount.resource.substr(0, space)] += seconds;
  if (topic.sum != nullptr) measures[topic.sum] += seconds;
}

void add_tally(const Topic& topic, const TallyRow& tally, Figures* to) {
  const std::string resource = topic.book == LedgerBook::kCapacity ? tally.key.back() : "";
  for (const TimeUsed& amount : tally.amounts) add_amount(topic, amount, resource, to);
}

// The names of the rows to which a tally belongs. Those of capacity belong to each of their queues.
std::vector<std::vector<std::string>> rows_of_tally(const SiteQuery& query, const TallyRow& tally) {
  const Topic& topic = *query.topic;
  std::vector<std::vector<std::string>> rows = {{}};
  for (const std::string& group : query.by) {
    const std::string& name =
        tally.key.at(absl::c_find(topic.groups, group) - topic.groups.begin());
    std::vector<std::string> names = {name};
    if (topic.book == LedgerBook::kCapacity && group == "queue") names = absl::StrSplit(name, ',');
    const std::vector<std::string>& queues = query.filter.queues;
    for (const std::vector<std::string>& start : std::exchange(rows, {})) {
      for (const std::string& one : names) {
        if (group == "queue" && !queues.empty() && !absl::c_linear_search(queues, one)) continue;
        rows.emplace_back(start).push_back(one);
      }
    }
  }
  return rows;
}

std::vector<SiteRow> grouped_rows(const SiteQuery& query, const std::vector<TallyRow>& tallies) {
  if (query.by.empty()) return {};
  std::map<std::vector<std::string>, Figures> sums;
  for (const TallyRow& tally : tallies)
    for (const std::vector<std::string>& names : rows_of_tally(query, tally))
      add_tally(*query.topic, tally, &sums[names]);
  std::vector<SiteRow> rows;
  rows.reserve(sums.size());
  for (auto& [names, figures] : sums) rows.push_back({std::move(figures), names});
  return rows;
}

// Each page of a read has the same intervals.
std::vector<SiteInterval> merged_intervals(const Topic& topic, const LedgerPage& page) {
  std::map<int64_t, SiteInterval> by_start;
  for (const TallyInterval& part : page.intervals) {
    SiteInterval& interval = by_start[part.since_ms];
    interval.period = {part.since_ms, part.until_ms};
    for (const TimeUsed& amount : part.amounts) add_amount(topic, amount, "", &interval);
  }
  std::vector<SiteInterval> intervals;
  intervals.reserve(by_start.size());
  for (auto& [start_ms, interval] : by_start) intervals.push_back(std::move(interval));
  return intervals;
}

// GPU hours are the dearest.
std::vector<SiteRow> hosts_by_loss(const std::vector<TallyRow>& tallies) {
  const Topic& topic = failures_topic();
  std::vector<SiteRow> hosts(tallies.size());
  for (size_t i = 0; i < tallies.size(); ++i) {
    hosts[i].names = tallies[i].key;
    add_tally(topic, tallies[i], &hosts[i]);
  }
  const auto cost = [&topic](const SiteRow& host) {
    return std::tuple(host.seconds(topic.sum, "gres/gpu"), host.seconds(topic.sum, "cpu"),
                      host.attempts);
  };
  absl::c_stable_sort(hosts, [&](const SiteRow& a, const SiteRow& b) { return cost(a) > cost(b); });
  return hosts;
}

// Hours for up to a week, and then days.
uint32_t interval_s_of(Period period) {
  constexpr uint32_t kHourS = 3600, kDayS = 24 * kHourS;
  return period.until_ms - period.since_ms <= int64_t{8} * kDayS * 1000 ? kHourS : kDayS;
}

}  // namespace

const Topic& utilization_topic() {
  static const Topic* const topic =
      new Topic{"utilization",     LedgerBook::kCapacity,
                {"pool", "queue"}, {},
                "capacity",        {kCapacityPartNames.begin(), kCapacityPartNames.end()}};
  return *topic;
}

const Topic& efficiency_topic() {
  static const Topic* const topic =
      new Topic{"efficiency", LedgerBook::kEfficiency,    {"account", "user", "queue"}, {"user"},
                nullptr,      {kAllocatedTime, kUsedTime}};
  return *topic;
}

const Topic& failures_topic() {
  static const Topic* const topic = new Topic{"failures",
                                              LedgerBook::kLosses,
                                              {"account", "user", "queue"},
                                              {},
                                              "lost",
                                              {kLossCauseNames.begin(), kLossCauseNames.end()}};
  return *topic;
}

absl::StatusOr<SiteQuery> parse_site_query(const Topic& topic, Options options, int64_t now_ms) {
  const auto invalid = [](const CodedText& why) {
    return coded_status(absl::StatusCode::kInvalidArgument, why);
  };
  const std::string by = std::exchange(options.by, "");
  absl::StatusOr<Query> filter = parse_query(options, now_ms);
  if (!filter.ok()) return filter.status();
  if (!filter->tags.empty()) return invalid(code::kSiteReportHasNoTags(topic.name));
  if (topic.book == LedgerBook::kCapacity && !(options.account.empty() && options.user.empty()))
    return invalid(code::kUtilizationHasNoUsers());
  SiteQuery query{&topic, *std::move(filter), topic.default_groups};
  if (by.empty()) return query;
  query.by.clear();
  for (const absl::string_view part : absl::StrSplit(by, ',')) {
    const std::string group = utf8::cut(std::string(part), kMaxQuotedGroupBytes);
    if (!absl::c_linear_search(topic.groups, group)) {
      return invalid(
          code::kInvalidSiteReportGroup(topic.name, group, absl::StrJoin(topic.groups, " or ")));
    }
    if (!absl::c_linear_search(query.by, group)) query.by.push_back(group);
  }
  return query;
}

LedgerQuery ledger_query_of(const SiteQuery& query, const std::vector<Policy>& policies) {
  const auto sorted = [](const auto& names) {
    const std::set<std::string> set(names.begin(), names.end());
    return std::vector<std::string>(set.begin(), set.end());
  };
  const Query& filter = query.filter;
  LedgerQuery asked;
  asked.book = query.topic->book;
  asked.step_s = interval_s_of(filter.period);
  asked.users = sorted(filter.users);
  asked.queues = sorted(filter.queues);
  if (filter.accounts.empty() || absl::c_linear_search(filter.accounts, kTopAccount)) return asked;
  const AccountTree tree(policies);
  std::vector<std::string> accounts = filter.accounts;
  for (const Policy& policy : policies) {
    if (policy.kind == PolicyKind::kAssociation && policy.association.user.empty() &&
        tree.is_within(policy.association.account, filter.accounts))
      accounts.push_back(policy.association.account);
  }
  asked.accounts = sorted(accounts);
  return asked;
}

double Figures::seconds(const std::string& measure, const std::string& resource) const {
  const auto measures = by_resource.find(resource);
  if (measures == by_resource.end()) return 0;
  const auto found = measures->second.find(measure);
  return found == measures->second.end() ? 0 : found->second;
}

double Figures::hours(const std::string& measure, const std::string& resource) const {
  return seconds(measure, resource) / 3600 / (resource == "mem" ? 1024 : 1);
}

std::vector<std::string> Figures::resources() const {
  std::vector<std::string> names;
  names.reserve(by_resource.size());
  for (const auto& [resource, measures] : by_resource) names.push_back(resource);
  absl::c_stable_partition(names, [](const std::string& name) { return name != "billing"; });
  return names;
}

SiteReport site_report_of(const SiteQuery& query, const LedgerPage& page,
                          const std::vector<TallyRow>& host_losses) {
  SiteReport report{query, {page.since_ms, page.until_ms}, page.recorded_since_ms};
  report.rows = grouped_rows(query, page.tallies);
  for (const TallyRow& tally : page.tallies) add_tally(*query.topic, tally, &report.total);
  report.intervals = merged_intervals(*query.topic, page);
  report.hosts = hosts_by_loss(host_losses);
  if (std::optional<CodedText> moved =
          period_notice(query.filter.period, report.covered, page.now_ms))
    report.notices.push_back(*std::move(moved));
  if (page.recorded_since_ms > report.covered.since_ms)
    report.notices.push_back(code::kRecordsBeginLater(utc_text(page.recorded_since_ms)));
  return report;
}

std::vector<std::string> columns_of(const Topic& topic) {
  std::vector<std::string> columns(topic.measures.begin(), topic.measures.end());
  if (topic.sum != nullptr) columns.insert(columns.begin(), topic.sum);
  return columns;
}

std::optional<double> percent_of(const Topic& topic, const Figures& figures,
                                 const std::string& resource) {
  const std::vector<std::string> columns = columns_of(topic);  // the whole, then that share
  const double whole = figures.seconds(columns[0], resource);
  if (topic.book == LedgerBook::kLosses || whole == 0) return std::nullopt;
  return 100 * figures.seconds(columns[1], resource) / whole;
}

}  // namespace xce::report
