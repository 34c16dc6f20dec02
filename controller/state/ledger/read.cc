#include "controller/state/ledger/read.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "model/access/privacy.h"

namespace xce::state {
namespace {

// In units of one summed point. A page takes about a millisecond, and has at most 500 rows.
constexpr size_t kPageCost = 200'000, kRowCost = 400, kLineCost = 20, kDecayedPointCost = 4;

// Usage this far ahead was recorded before the clock was set back. Reads up to the present include it.
constexpr LedgerTime kAheadS = 60;

// The usage of finished attempts from `from` on.
uint64_t usage_ahead(const LedgerSeries& series, LedgerTime from) {
  if (series.empty() || series.back().last <= from) return 0;
  const uint64_t all = usage_in(series, {from, series.back().last});
  return all - std::min(all, saturating_multiply(final_rate(series), series.back().last - from));
}

uint64_t counted_in(const LedgerLine& line, LedgerLine::Counter counter, const LedgerPage& page) {
  const int64_t last_ms = page.until_ms == page.now_ms ? page.now_ms : page.until_ms - 1;
  uint64_t value = 0;
  for (const LedgerPoint& point : line.columns[counter]) {
    const int64_t time_ms = int64_t{point.first} * 1000;
    const bool is_ahead = page.until_ms == page.now_ms && time_ms > last_ms + kAheadS * 1000;
    if (time_ms < page.since_ms || (time_ms > last_ms && !is_ahead)) continue;
    value = counter == LedgerLine::kMaxWait ? std::max(value, point.amount) : value + point.amount;
  }
  return value;
}

std::vector<TimeUsed> used_in(const LedgerLine& line, LedgerLine::Use use, const LedgerPage& page,
                              uint32_t half_life_s) {
  const LedgerTime now = ledger_time(page.now_ms);
  LedgerSpan span{ledger_time(page.since_ms), ledger_time(page.until_ms)};
  if (half_life_s != 0) span.from = std::max(span.from, line.reset);
  const auto seconds_of = [&](size_t resource) {
    const LedgerSeries& series = line.columns[LedgerLine::column_of(resource, use)];
    const uint64_t seconds = half_life_s == 0 ? usage_in(series, span)
                                              : decayed_usage_in(series, span, now, half_life_s);
    if (page.until_ms != page.now_ms) return seconds;
    return saturating_add(seconds, usage_ahead(series, std::max(span.from, now + kAheadS)));
  };
  std::vector<TimeUsed> used;
  for (size_t resource = 0; resource < line.resources(); ++resource) {
    if (line.is_part(resource)) continue;
    uint64_t seconds = seconds_of(resource);
    if (const std::optional<size_t> part = line.part_of(resource))
      seconds = saturating_add(seconds, whole_units(seconds_of(*part)));
    if (seconds != 0) used.push_back({line.name_of(resource), seconds});
  }
  return used;
}

LedgerRow row_of_line(const LedgerKey& key, const LedgerLine& line, const LedgerPage& page,
                      uint32_t half_life_s) {
  LedgerRow row;
  row.account = key.account;
  row.user = key.user;
  row.queue = key.queue;
  row.used = used_in(line, LedgerLine::kUsed, page, half_life_s);
  row.failed = used_in(line, LedgerLine::kFailed, page, 0);
  row.preempted = used_in(line, LedgerLine::kPreempted, page, 0);
  row.jobs = counted_in(line, LedgerLine::kJobs, page);
  row.attempts = counted_in(line, LedgerLine::kAttempts, page);
  row.wait_s = counted_in(line, LedgerLine::kWait, page);
  row.max_wait_s = counted_in(line, LedgerLine::kMaxWait, page);
  return row;
}

using LineIterator = std::map<LedgerKey, LedgerLine>::const_iterator;

// The first visible line from `it` on. In another's account, only the viewer's own lines are.
LineIterator skip_hidden(const Ledger& ledger, const Viewer& viewer, LineIterator it) {
  while (it != ledger.lines().end()) {
    const LedgerKey& key = it->first;
    if (authz::sees_usage(viewer, key.account, key.user)) break;
    it = ledger.lines().lower_bound(key.user < viewer.user ? LedgerKey{key.account, viewer.user, ""}
                                                           : LedgerKey{key.account + '\0', "", ""});
  }
  return it;
}

}  // namespace

LedgerPage read_ledger(const Ledger& ledger, const LedgerQuery& query, int64_t now_ms,
                       std::optional<LedgerKey>* position, const Viewer& viewer) {
  LedgerPage page;
  page.now_ms = now_ms;
  page.began_ms = ledger.head().began_ms;
  const LedgerPeriods& periods = ledger.head().periods;
  page.since_ms = periods.nearest_ms(query.since_ms, now_ms);
  page.until_ms = query.until_ms == 0 ? now_ms : periods.nearest_ms(query.until_ms, now_ms);
  auto it =
      skip_hidden(ledger, viewer, ledger.lines().lower_bound(position->value_or(LedgerKey())));
  position->reset();
  if (query.since_ms >= now_ms) return page;
  for (size_t cost = 0; it != ledger.lines().end() && cost < kPageCost;
       it = skip_hidden(ledger, viewer, std::next(it))) {
    const auto& [key, line] = *it;
    cost += kLineCost;
    if ((!query.user.empty() && key.user != query.user) ||
        (!query.queue.empty() && key.queue != query.queue))
      continue;
    cost += kRowCost;
    for (const LedgerSeries& series : line.columns)
      cost += series.size() * (query.half_life_s == 0 ? 1 : kDecayedPointCost);
    LedgerRow row = row_of_line(key, line, page, query.half_life_s);
    const bool marks_reset = key.queue.empty() && query.half_life_s != 0;
    if (!row.used.empty() || row.attempts != 0 || marks_reset) page.rows.push_back(std::move(row));
  }
  if (it != ledger.lines().end()) *position = it->first;
  return page;
}

}  // namespace xce::state
