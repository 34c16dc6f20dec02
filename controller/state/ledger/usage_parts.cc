#include "controller/state/ledger/usage_parts.h"

#include <algorithm>

#include "model/accounting/budget.h"

namespace xce::state {

std::vector<UsagePart> usage_parts(const LedgerSeries& series, LedgerSpan period) {
  std::vector<UsagePart> parts;
  uint64_t rate = 0;
  LedgerTime time = 0;
  for (const LedgerPoint& point : series) {
    const LedgerSpan gap{std::max(time, period.from), std::min(point.first, period.to)};
    if (gap.from < gap.to) parts.push_back({gap, saturating_multiply(rate, gap.to - gap.from)});
    if (period.from <= point.first && point.first < point.last && point.last <= period.to) {
      parts.push_back(
          {{point.first, point.last}, rate * (point.last - point.first) + point.amount, true});
    }
    rate += point.change;
    time = point.last;
  }
  return parts;
}

uint64_t total_usage(const std::vector<UsagePart>& parts) {
  uint64_t sum = 0;
  for (const UsagePart& part : parts) sum = saturating_add(sum, part.usage);
  return sum;
}

void add_rate_within(LedgerSeries& series, LedgerSpan span, uint64_t rate) {
  if (rate == 0 || span.from == span.to) return;
  change_rate(series, span.from, rate);
  if (span.to != UINT32_MAX) change_rate(series, span.to, 0 - rate);
}

void take_usage(LedgerSeries& series, const std::vector<UsagePart>& parts, uint64_t seconds) {
  for (auto part = parts.rbegin(); part != parts.rend() && seconds != 0; ++part) {
    const uint64_t taken = std::min(seconds, part->usage);
    seconds -= taken;
    const auto [from, to] = part->span;
    if (part->is_point) {
      point_at(series, to).amount -= taken;
      continue;
    }
    const auto rest = static_cast<LedgerTime>(taken % (to - from));
    add_rate_within(series, {from, to}, 0 - taken / (to - from));
    add_rate_within(series, {to - rest, to}, 0 - uint64_t{1});
  }
}

void take_rate(LedgerSeries& series, LedgerSpan span, uint64_t rate) {
  if (rate == 0) return;
  LedgerSpan whole = span;  // with the merged points that contain its ends
  for (const LedgerPoint& point : series) {
    if (point.first < span.from && span.from < point.last) whole.from = point.first;
    if (point.first < span.to && span.to < point.last) whole.to = point.last;
  }
  for (const UsagePart& part : usage_parts(series, whole)) {
    const LedgerTime length = std::min(part.span.to, span.to) - std::max(part.span.from, span.from);
    take_usage(series, {part}, saturating_multiply(rate, length));
  }
}

}  // namespace xce::state
