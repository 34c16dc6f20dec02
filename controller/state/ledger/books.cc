// The capacity book stores only sums over hosts, so its size does not depend on the number of
// hosts. Each log entry updates the sums for the hosts that it changed. The books keep at most one
// point per hour and series, and merge old points when they exceed 4 million in total (96 MB). A
// host's history needs about 200 bytes for each change of state, plus the reason.
//
// A working primary writes an entry at least once a minute. After a gap of over five minutes, as
// after a restore, the books record the capacity during the gap as unknown.
//
// If the clocks are set back by up to an hour, the books pause until the clocks have caught up.
// After a larger jump, they continue at the new time, but skip any period that already has records.
//
// What each book has a tally for, and the most tallies:
// - Capacity: Pool, set of queues and resource: 10,000.
// - Efficiency, losses: Account, user and queue: 50,000 each.
// - Losses of hosts: Host: 50,000.
#include "controller/state/ledger/books.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace xce::state {
namespace {

// The books keep to the calendar through smaller steps of the clock, by waiting for it if need be.
constexpr int64_t kMaxAbsorbedStepS = 3600;
constexpr size_t kTallyPointsPerEntry = 64'000;

// Merges all points within a period, however recent.
MergeRule by_whole_periods(const LedgerPeriods& periods) { return {periods, UINT32_MAX, 0, false}; }

void add_parts(const CapacityParts& more, CapacityParts* sums) {
  for (size_t part = 0; part < more.size(); ++part) (*sums)[part] += more[part];
}

LedgerSeries::const_iterator first_point_after(const LedgerSeries& series, LedgerTime time) {
  return std::partition_point(series.begin(), series.end(),
                              [time](const LedgerPoint& point) { return point.last <= time; });
}

// Appends the spans that end after `time` and lie within a point, or between two with a rate.
void append_used_spans(const LedgerSeries& series, LedgerTime time, std::vector<LedgerSpan>* out) {
  uint64_t rate = 0;
  LedgerTime from = 0;
  for (const LedgerPoint& point : series) {
    if (rate == 0) from = point.first;
    rate += point.change;
    if (rate == 0 && point.last > time) out->push_back({from, point.last});
  }
}

}  // namespace

template <typename Edit>
void Books::edit(TallyColumn& column, const Edit& change) {
  points_ -= column.series.size();
  if (column.series.size() > kMaxSeriesPoints) --long_series_;
  change(column.series);
  points_ += column.series.size();
  if (column.series.size() > kMaxSeriesPoints) ++long_series_;
  if (!column.series.empty()) latest_point_ = std::max(latest_point_, column.series.back().last);
}

void Books::change_rate_at(TallyColumn& column, LedgerTime time, uint64_t by) {
  if (by == 0) return;
  column.rate += by;
  edit(column, [&](LedgerSeries& series) {
    change_rate(series, time, by);
    if (series.back().last == time) merge_points(by_whole_periods(head_.periods), 2, &series);
  });
}

CapacityRates Books::present_rates() const {
  CapacityRates rates;
  for (const auto& [key, tally] : tallies_) {
    if (key.book != LedgerBook::kCapacity) break;
    for (size_t part = 0; part < report::kCapacityParts; ++part) {
      const auto column = tally.find(report::kCapacityPartNames[part]);
      if (column != tally.end()) rates[key][part] = column->second.rate;
    }
  }
  return rates;
}

void Books::apply_rates(const CapacityRates& rates, LedgerTime time, int64_t sign,
                        bool as_unknown) {
  for (const auto& [key, parts] : rates) {
    Tally& tally = tally_of(key);
    for (size_t part = 0; part < parts.size(); ++part) {
      if (parts[part] == 0) continue;
      change_rate_at(
          tally[report::kCapacityPartNames[as_unknown ? size_t{report::kUnknown} : part]], time,
          parts[part] * static_cast<uint64_t>(sign));
    }
  }
}

LedgerTime Books::next_records() const {
  const LedgerTime present = head_.recorded_until;
  LedgerTime next = UINT32_MAX;
  if (latest_point_ <= present) return next;
  for (const auto& [key, tally] : tallies_) {
    if (key.book != LedgerBook::kCapacity) break;
    for (const auto& [name, column] : tally) {
      const auto point = first_point_after(column.series, present);
      if (point != column.series.end()) next = std::min(next, std::max(point->first, present));
    }
  }
  return next;
}

void Books::move_present(LedgerTime time) {
  const CapacityRates rates = present_rates();
  apply_rates(rates, head_.recorded_until, -1, /*as_unknown=*/false);
  std::vector<LedgerSpan> used;
  for (const auto& [key, tally] : tallies_) {
    if (key.book != LedgerBook::kCapacity) break;
    for (const auto& [name, column] : tally) append_used_spans(column.series, time, &used);
  }
  std::sort(used.begin(), used.end(), [](LedgerSpan a, LedgerSpan b) { return a.from < b.from; });
  for (const LedgerSpan span : used)
    if (span.from <= time) time = std::max(time, span.to);
  apply_rates(rates, time, 1, /*as_unknown=*/false);
  head_.recorded_until = time;
}

void Books::shorten_silence(LedgerTime time) {
  for (auto& [key, tally] : tallies_) {
    if (key.book != LedgerBook::kCapacity) break;
    const auto unknown = tally.find(report::kCapacityPartNames[report::kUnknown]);
    if (unknown == tally.end()) continue;
    const LedgerSeries& series = unknown->second.series;
    const auto next = first_point_after(series, time);
    if (next == series.end() || next->first <= time) continue;
    const LedgerTime end = next->first;
    const uint64_t rate = final_rate({series.begin(), next});
    change_rate_at(unknown->second, time, 0 - rate);
    change_rate_at(unknown->second, end, rate);
  }
}

void Books::record_until(LedgerTime time) {
  const int64_t known_until = int64_t{head_.recorded_until} + kMaxSilenceS;
  while (head_.recorded_until < time) {
    const LedgerTime records = next_records(), until = std::min(time, records);
    if (known_until < until) {
      const LedgerTime from = std::max(static_cast<LedgerTime>(known_until), head_.recorded_until);
      const CapacityRates rates = present_rates();
      apply_rates(rates, from, -1, /*as_unknown=*/false);
      apply_rates(rates, from, 1, /*as_unknown=*/true);
      apply_rates(rates, until, -1, /*as_unknown=*/true);
      apply_rates(rates, until, 1, /*as_unknown=*/false);
    }
    head_.recorded_until = until;
    if (records <= time) move_present(until);
  }
}

void Books::advance(LedgerTime now, int64_t step_s) {
  now = std::max<LedgerTime>(now, 1);
  if (head_.began == 0) head_.began = head_.recorded_until = now;
  // First to the present on the clock before the step, because reads may have reached it.
  const bool is_small_step_forward = step_s > 0 && step_s <= kMaxAbsorbedStepS;
  record_until(ledger_time((now - (is_small_step_forward ? 0 : step_s)) * 1000));
  if (step_s == 0 || std::abs(int64_t{now} - head_.recorded_until) <= kMaxAbsorbedStepS)
    return record_until(now);
  // A clock that was wrong from its start has made an outage seem that long.
  if (step_s < 0) shorten_silence(now);
  move_present(now);
  head_.began = std::min(head_.began, now);
}

TallyKey Books::bounded(const TallyKey& key) const {
  if (key.book == kAssumedLosses) return key;
  const bool is_capacity = key.book == LedgerBook::kCapacity;
  size_t bytes = 0;
  for (const std::string& name : key.names) bytes += name.size();
  const auto size = sizes_.find(key.book);
  const bool is_full =
      size != sizes_.end() && size->second >= (is_capacity ? kMaxCapacityTallies : kMaxLedgerLines);
  if (bytes <= (is_capacity ? kMaxTallyKeyBytes : kMaxLedgerKeyBytes) &&
      (!is_full || tallies_.count(key) != 0))
    return key;
  TallyKey other{key.book, std::vector<std::string>(key.names.size(), kLedgerOther)};
  if (!is_capacity) return other;
  const std::string& resource = key.names.back();
  other.names.back() =
      absl::StrContains(resource, ':') ? std::string("gres/gpu:") + kLedgerOther : resource;
  return other;
}

Tally& Books::tally_of(const TallyKey& key) {
  const auto [found, is_new] = tallies_.try_emplace(key);
  if (is_new) ++sizes_[key.book];
  return found->second;
}

void Books::book(const CapacityRates& changes) {
  for (const auto& [key, parts] : changes) {
    Tally& tally = tally_of(key);
    for (size_t part = 0; part < parts.size(); ++part) {
      if (parts[part] != 0)
        change_rate_at(tally[report::kCapacityPartNames[part]], head_.recorded_until, parts[part]);
    }
  }
}

// Changes that cancel out in "(other)" must leave no trace, as in set_capacity().
void Books::change_capacity(const CapacityRates& changes) {
  CapacityRates net;
  for (const auto& [key, parts] : changes) {
    if (parts == CapacityParts{}) continue;
    const TallyKey kept = bounded(key);
    tally_of(kept);
    add_parts(parts, &net[kept]);
  }
  book(net);
}

CapacityRates Books::difference_to(const CapacityRates& rates) const {
  CapacityRates net;
  for (const auto& [key, parts] : rates)
    if (parts != CapacityParts{}) add_parts(parts, &net[bounded(key)]);
  for (const auto& [key, parts] : present_rates())
    for (size_t part = 0; part < parts.size(); ++part) net[key][part] -= parts[part];
  return net;
}

void Books::set_capacity(const CapacityRates& rates) {
  for (const auto& [key, parts] : rates)
    if (parts != CapacityParts{}) tally_of(bounded(key));
  book(difference_to(rates));
}

bool Books::has_capacity(const CapacityRates& rates) const {
  const CapacityRates net = difference_to(rates);
  return std::all_of(net.begin(), net.end(),
                     [](const auto& entry) { return entry.second == CapacityParts{}; });
}

void Books::count(const TallyKey& key, const std::vector<TimeUsed>& amounts) {
  Tally& tally = tally_of(bounded(key));
  for (const TimeUsed& amount : amounts) {
    if (amount.seconds == 0) continue;
    edit(tally[amount.resource], [&](LedgerSeries& series) {
      uint64_t& sum = point_at(series, start_of_hour(head_.recorded_until)).amount;
      sum = saturating_add(sum, amount.seconds);
    });
  }
}

void Books::recount(const TallyKey& key, LedgerTime time, const TimeUsed& amount,
                    const std::string& to) {
  Tally& tally = tally_of(bounded(key));
  edit(tally[amount.resource], [&](LedgerSeries& series) {
    uint64_t& sum = point_at(series, time).amount;
    sum -= std::min(sum, amount.seconds);
  });
  if (to.empty()) return;
  edit(tally[to], [&](LedgerSeries& series) {
    uint64_t& sum = point_at(series, time).amount;
    sum = saturating_add(sum, amount.seconds);
  });
}

std::pair<TallyKey, Tally> Books::take_assumed_loss(JobId job) {
  if (tallies_.empty() || tallies_.rbegin()->first.book != kAssumedLosses) return {};
  const TallyKey first{kAssumedLosses, {absl::StrCat(job)}};
  const auto found = tallies_.lower_bound(first);
  if (found == tallies_.end() || found->first.names[kLossJob] != first.names[kLossJob]) return {};
  auto taken = tallies_.extract(found);
  --sizes_[kAssumedLosses];
  for (const auto& [name, column] : taken.mapped()) points_ -= column.series.size();
  return {std::move(taken.key()), std::move(taken.mapped())};
}

void Books::compact(size_t max_points) {
  const LedgerTime now = head_.recorded_until;
  for (LedgerTime& from : head_.periods.kept_from) from = std::min(from, now);
  if (points_ <= max_points && long_series_ == 0) return;
  auto it = tallies_.lower_bound(head_.next_key);
  for (size_t visits = 0; it != tallies_.end() && visits < kTallyPointsPerEntry; ++it, ++visits) {
    for (auto& [name, column] : it->second) {
      visits += 1 + column.series.size();
      edit(column, [this](LedgerSeries& series) {
        merge_points(by_whole_periods(head_.periods), series.size(), &series);
        series.shrink_to_fit();
      });
    }
  }
  head_.next_key = it == tallies_.end() ? TallyKey() : it->first;
  if (it == tallies_.end() && (points_ > max_points || long_series_ != 0))
    head_.periods.coarsen(now);
}

bool Books::restore(const TallyKey& key, Tally tally) {
  const bool is_tallied = key.book >= LedgerBook::kCapacity && key.book <= kAssumedLosses;
  const size_t names = key.book == kAssumedLosses            ? kLossNames
                       : key.book == LedgerBook::kHostLosses ? 1
                                                             : 3;
  const auto is_valid = [](const auto& entry) { return is_in_order(entry.second.series); };
  if (!is_tallied || key.names.size() != names || tallies_.count(key) != 0 ||
      !std::all_of(tally.begin(), tally.end(), is_valid))
    return false;
  Tally& kept = tally_of(key);
  for (auto& entry : tally) {
    TallyColumn& column = kept[entry.first];
    edit(column, [&entry](LedgerSeries& series) { series = std::move(entry.second.series); });
    column.rate = final_rate(column.series);
  }
  return true;
}

}  // namespace xce::state
