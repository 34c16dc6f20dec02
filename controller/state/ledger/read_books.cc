#include "controller/state/ledger/read_books.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_split.h"
#include "model/access/privacy.h"

namespace xce::state {
namespace {

// In units of one summed point. A page takes about a millisecond, and has at most 500 rows.
constexpr size_t kTallyPageCost = 200'000, kTallyRowCost = 400, kTallyKeyCost = 20;
constexpr size_t kHostPeriodCost = 100;

bool is_among(const std::vector<std::string>& names, const std::string& name) {
  return names.empty() || std::binary_search(names.begin(), names.end(), name);
}

bool is_selected(const BookQuery& asked, const TallyKey& key) {
  const LedgerQuery& query = asked.query;
  if (key.book == LedgerBook::kHostLosses)
    return query.hosts.empty() || asked.hosts.contains(key.names[0]);
  if (key.book != LedgerBook::kCapacity) {
    return is_among(query.accounts, key.names[0]) && is_among(query.users, key.names[1]) &&
           is_among(query.queues, key.names[2]);
  }
  for (const absl::string_view queue : absl::StrSplit(key.names[1], ','))
    if (is_among(query.queues, std::string(queue))) return true;
  return false;
}

using TallyIterator = std::map<TallyKey, Tally>::const_iterator;

// The first visible tally from `it` on. The totals of hosts are public.
TallyIterator first_visible(const Books& books, LedgerBook book, const Viewer& viewer,
                            TallyIterator it) {
  const bool is_public = book == LedgerBook::kCapacity || book == LedgerBook::kHostLosses;
  while (it != books.tallies().end() && it->first.book == book) {
    const std::vector<std::string>& names = it->first.names;
    if (is_public || authz::sees_usage(viewer, names[0], names[1])) return it;
    it =
        books.tallies().lower_bound(names[1] < viewer.user ? TallyKey{book, {names[0], viewer.user}}
                                                           : TallyKey{book, {names[0] + '\0'}});
  }
  return books.tallies().end();
}

// The starts of the intervals, and the end of the last one. The time before the books is omitted.
std::vector<LedgerTime> interval_bounds(const BooksHead& head, LedgerSpan span, uint32_t step_s) {
  constexpr int64_t kHourS = 3600, kDayS = 24 * kHourS;
  span.from = std::min(std::max(span.from, head.periods.start_of(head.began)), span.to);
  std::vector<LedgerTime> bounds = {span.from};
  if (step_s != 0) {
    int64_t step = (step_s + kHourS - 1) / kHourS * kHourS;
    while ((span.to - span.from) / step + 2 > int64_t{kMaxLedgerIntervals}) step *= 2;
    const int64_t first = span.from - span.from % std::min(step, kDayS);
    for (int64_t time = first + step; time < span.to; time += step) {
      const LedgerTime bound = head.periods.start_of(static_cast<LedgerTime>(time));
      if (bound > bounds.back()) bounds.push_back(bound);
    }
  }
  bounds.push_back(span.to);
  return bounds;
}

using Amounts = std::map<std::string, std::vector<uint64_t>>;  // by name, one per interval

// Books::advance() will book the time after a long silence as unknown, so a read shows it alike.
void show_silence(const BooksHead& head, const Tally& tally, const std::vector<LedgerTime>& bounds,
                  Amounts* amounts) {
  const int64_t from = int64_t{head.recorded_until} + kMaxSilenceS;
  if (bounds.back() <= from) return;
  std::vector<uint64_t>& unknown = (*amounts)[report::kCapacityPartNames[report::kUnknown]];
  unknown.resize(bounds.size() - 1);
  for (size_t i = 0; i < unknown.size(); ++i) {
    const int64_t seconds = bounds[i + 1] - std::max<int64_t>(bounds[i], from);
    for (const auto& [name, column] : tally) {
      uint64_t& known = (*amounts)[name][i];
      const uint64_t moved = seconds > 0 ? std::min(known, column.rate * seconds) : 0;
      known -= moved;
      unknown[i] += moved;
    }
  }
}

// A count belongs to the interval in which its hour begins.
std::vector<uint64_t> counts_by_interval(const LedgerSeries& series,
                                         const std::vector<LedgerTime>& bounds, bool until_now) {
  std::vector<uint64_t> counts(bounds.size() - 1);
  size_t i = 0;
  for (const LedgerPoint& point : series) {
    if (point.first < bounds.front()) continue;
    if (point.first >= bounds.back() && !until_now) break;
    while (i + 1 < counts.size() && point.first >= bounds[i + 1]) ++i;
    counts[i] = saturating_add(counts[i], point.amount);
  }
  return counts;
}

Amounts amounts_of(const BooksHead& head, const TallyKey& key, const Tally& tally,
                   const std::vector<LedgerTime>& bounds, bool until_now) {
  Amounts amounts;
  const bool is_capacity = key.book == LedgerBook::kCapacity;
  for (const auto& [name, column] : tally) {
    amounts[name] = is_capacity ? usage_by_interval(column.series, bounds)
                                : counts_by_interval(column.series, bounds, until_now);
  }
  if (is_capacity) show_silence(head, tally, bounds, &amounts);
  return amounts;
}

// Returns the tally's row, and adds its amounts to the sums. Those of capacity name the resource.
TallyRow add_up(const TallyKey& key, const Amounts& amounts, Amounts* sums) {
  TallyRow row{key.names, {}};
  for (const auto& [name, values] : amounts) {
    const bool is_capacity = key.book == LedgerBook::kCapacity;
    std::vector<uint64_t>& sum =
        (*sums)[is_capacity ? report::tally_name(name, key.names[2]) : name];
    sum.resize(values.size());
    uint64_t total = 0;
    for (size_t i = 0; i < values.size(); ++i) {
      total = saturating_add(total, values[i]);
      sum[i] = saturating_add(sum[i], values[i]);
    }
    if (total != 0) row.amounts.push_back({name, total});
  }
  return row;
}

std::vector<TallyInterval> intervals_of(const std::vector<LedgerTime>& bounds,
                                        const Amounts& sums) {
  std::vector<TallyInterval> intervals;
  for (size_t i = 0; i + 1 < bounds.size(); ++i) {
    intervals.push_back({int64_t{bounds[i]} * 1000, int64_t{bounds[i + 1]} * 1000, {}});
    for (const auto& [name, values] : sums)
      if (values[i] != 0) intervals.back().amounts.push_back({name, values[i]});
  }
  return intervals;
}

LedgerPage page_of_book(const BooksHead& head, int64_t now_ms) {
  LedgerPage page;
  page.now_ms = now_ms;
  page.recorded_since_ms = head.began == 0 ? now_ms : int64_t{head.began} * 1000;
  return page;
}

}  // namespace

LedgerPage read_tallies(const Books& books, const BookQuery& asked, const Viewer& viewer,
                        std::vector<std::string>* position) {
  const LedgerQuery& query = asked.query;
  const BooksHead& head = books.head();
  LedgerPage page = page_of_book(head, asked.now_ms);
  page.since_ms = head.periods.nearest_ms(query.since_ms, asked.now_ms);
  page.until_ms =
      query.until_ms == 0 ? asked.now_ms : head.periods.nearest_ms(query.until_ms, asked.now_ms);
  auto it = books.tallies().lower_bound({query.book, std::exchange(*position, {})});
  if (query.since_ms >= asked.now_ms) return page;
  const std::vector<LedgerTime> bounds =
      interval_bounds(head, {ledger_time(page.since_ms), ledger_time(page.until_ms)}, query.step_s);
  Amounts sums;
  size_t cost = 0;
  for (; (it = first_visible(books, query.book, viewer, it)) != books.tallies().end(); ++it) {
    const auto& [key, tally] = *it;
    if (cost >= kTallyPageCost) {
      *position = key.names;
      break;
    }
    cost += kTallyKeyCost + key.names[key.names.size() / 2].size();
    if (!is_selected(asked, key)) continue;
    cost += kTallyRowCost;
    for (const auto& [name, column] : tally) cost += column.series.size() + bounds.size();
    const bool until_now = page.until_ms == asked.now_ms;
    TallyRow row = add_up(key, amounts_of(head, key, tally, bounds, until_now), &sums);
    if (!row.amounts.empty()) page.tallies.push_back(std::move(row));
  }
  const bool has_records = bounds.front() < bounds.back() || !page.tallies.empty();
  if (query.step_s != 0 && has_records) page.intervals = intervals_of(bounds, sums);
  return page;
}

LedgerPage read_host_periods(const Books& books, const HostHistory& history, const BookQuery& asked,
                             std::vector<std::string>* position) {
  const LedgerQuery& query = asked.query;
  LedgerPage page = page_of_book(books.head(), asked.now_ms);
  page.recorded_since_ms = std::max(page.recorded_since_ms, history.deleted_until_ms());
  page.since_ms = query.since_ms;
  page.until_ms = query.until_ms == 0 ? asked.now_ms : query.until_ms;
  auto it = history.all().lower_bound(position->empty() ? "" : position->front());
  position->clear();
  for (size_t cost = 0; it != history.all().end(); ++it) {
    const auto& [host, periods] = *it;
    if (cost >= kTallyPageCost) {
      *position = {host};
      break;
    }
    cost += kTallyKeyCost + asked.hosts.search_work();
    if (!query.hosts.empty() && !asked.hosts.contains(host)) continue;
    for (const HostPeriod& period : periods) {
      ++cost;
      if ((query.only_outages && period.condition == HostCondition::kUp) ||
          (query.until_ms != 0 && period.start_ms >= query.until_ms) ||
          (period.end_ms != 0 && period.end_ms < query.since_ms))
        continue;
      cost += kHostPeriodCost + period.reason.text().size() / 2;
      page.periods.push_back(period);
    }
  }
  return page;
}

}  // namespace xce::state
