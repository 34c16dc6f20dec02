#include "controller/state/ledger/series.h"

#include <algorithm>
#include <cmath>

#include "absl/numeric/int128.h"
#include "model/accounting/budget.h"

namespace xce::state {
namespace {

// A recent point is at least this many times as old as it is long, so any half-life works.
constexpr int64_t kMinAgePerLength = 4;

bool may_merge(const MergeRule& rule, LedgerTime first, LedgerTime last) {
  if (last >= rule.periods.kept_from[LedgerPeriods::kHour] &&
      (last - first) * kMinAgePerLength > int64_t{rule.now} - last)
    return false;
  return (rule.reset <= first || rule.reset >= last) && rule.periods.start_of(last) <= first;
}

// Calls visit(part, usage) for the parts of the span within and between the points.
template <typename Visit>
void each_part(const LedgerSeries& series, LedgerSpan span, const Visit& visit) {
  const auto clip = [&](LedgerTime from, LedgerTime to, absl::uint128 usage) {
    const LedgerSpan part{std::max(from, span.from), std::min(to, span.to)};
    if (part.from >= part.to || usage == 0) return;
    if (part.from != from || part.to != to)
      usage = usage * (part.to - from) / (to - from) - usage * (part.from - from) / (to - from);
    visit(part, absl::Uint128High64(usage) != 0 ? UINT64_MAX : absl::Uint128Low64(usage));
  };
  uint64_t rate = 0;
  LedgerTime time = 0;
  for (const LedgerPoint& point : series) {
    if (point.first >= span.to) break;
    clip(time, point.first, absl::uint128(rate) * (point.first - time));
    clip(point.first, point.last, rate * (point.last - point.first) + point.amount);
    rate += point.change;
    time = point.last;
  }
  if (time < span.to) clip(time, span.to, absl::uint128(rate) * (span.to - time));
}

}  // namespace

LedgerPoint& point_at(LedgerSeries& series, LedgerTime time) {
  if (!series.empty() && series.back().last == time) return series.back();
  if (series.size() == series.capacity()) series.reserve(series.size() + series.size() / 4 + 2);
  const auto at = std::partition_point(
      series.begin(), series.end(), [time](const LedgerPoint& point) { return point.last < time; });
  return at != series.end() && at->first <= time ? *at
                                                 : *series.insert(at, LedgerPoint{time, time});
}

void change_rate(LedgerSeries& series, LedgerTime time, uint64_t by) {
  LedgerPoint& point = point_at(series, time);
  point.change += by;
  point.amount += by * (point.last - time);
}

uint64_t final_rate(const LedgerSeries& series) {
  uint64_t rate = 0;
  for (const LedgerPoint& point : series) rate += point.change;
  return rate;
}

bool is_in_order(const LedgerSeries& series) {
  int64_t last = -1;
  for (const LedgerPoint& point : series) {
    if (point.first <= last || point.last < point.first) return false;
    last = point.last;
  }
  return true;
}

void merge_points(const MergeRule& rule, size_t count, LedgerSeries* series) {
  if (series->empty()) return;
  size_t kept = series->size() - std::clamp<size_t>(count, 1, series->size());
  for (size_t i = kept + 1; i < series->size(); ++i) {
    LedgerPoint& point = (*series)[kept];
    const LedgerPoint next = (*series)[i];
    if (!may_merge(rule, point.first, next.last)) {
      (*series)[++kept] = next;
      continue;
    }
    point.amount += point.change * (next.last - point.last);
    point.amount =
        rule.is_maximum ? std::max(point.amount, next.amount) : point.amount + next.amount;
    point.change += next.change;
    point.last = next.last;
  }
  series->resize(kept + 1);
}

uint64_t usage_in(const LedgerSeries& series, LedgerSpan span) {
  uint64_t sum = 0;
  each_part(series, span, [&sum](LedgerSpan, uint64_t usage) { sum = saturating_add(sum, usage); });
  return sum;
}

std::vector<uint64_t> usage_by_interval(const LedgerSeries& series,
                                        const std::vector<LedgerTime>& bounds) {
  std::vector<uint64_t> sums(bounds.size() - 1);
  size_t i = 0;
  each_part(series, {bounds.front(), bounds.back()}, [&](LedgerSpan part, uint64_t usage) {
    while (bounds[i + 1] <= part.from) ++i;
    for (; bounds[i + 1] < part.to; part.from = bounds[++i]) {
      const uint64_t share = absl::Uint128Low64(absl::uint128(usage) * (bounds[i + 1] - part.from) /
                                                (part.to - part.from));
      sums[i] = saturating_add(sums[i], share);
      usage -= share;
    }
    sums[i] = saturating_add(sums[i], usage);
  });
  return sums;
}

uint64_t decayed_usage_in(const LedgerSeries& series, LedgerSpan span, LedgerTime now,
                          uint32_t half_life_s) {
  constexpr uint64_t kHalfLivesToZero = 64;
  if (const uint64_t memory_s = kHalfLivesToZero * half_life_s; memory_s < now)
    span.from = std::max(span.from, static_cast<LedgerTime>(now - memory_s));
  const double per_second = std::log(0.5) / half_life_s;
  double sum = 0;
  each_part(series, span, [&](LedgerSpan part, uint64_t usage) {
    const double across = per_second * (part.to - part.from);
    sum += static_cast<double>(usage) * std::exp(per_second * (now - part.to)) *
           std::expm1(across) / across;
  });
  return sum >= 0x1p64 ? UINT64_MAX : static_cast<uint64_t>(std::round(sum));
}

}  // namespace xce::state
