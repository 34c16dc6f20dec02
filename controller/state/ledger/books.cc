#include "controller/state/ledger/books.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "absl/strings/match.h"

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

}  // namespace

template <typename Edit>
void Books::edit(TallyColumn& column, const Edit& change) {
  points_ -= column.series.size();
  if (column.series.size() > kMaxSeriesPoints) --long_series_;
  change(column.series);
  points_ += column.series.size();
  if (column.series.size() > kMaxSeriesPoints) ++long_series_;
}

void Books::change_rate_at(TallyColumn& column, LedgerTime time, uint64_t by) {
  if (by == 0) return;
  column.rate += by;
  edit(column, [&](LedgerSeries& series) {
    change_rate(series, time, by);
    merge_points(by_whole_periods(head_.periods), 2, &series);
  });
}

void Books::interrupt(LedgerSpan span, bool as_unknown) {
  for (auto& [key, tally] : tallies_) {
    if (key.book != LedgerBook::kCapacity) break;
    uint64_t total = 0;
    for (auto& [name, column] : tally) {
      const uint64_t rate = column.rate;
      change_rate_at(column, span.from, 0 - rate);
      change_rate_at(column, span.to, rate);
      total += rate;
    }
    if (!as_unknown || total == 0) continue;
    TallyColumn& unknown = tally[report::kCapacityPartNames[report::kUnknown]];
    change_rate_at(unknown, span.from, total);
    change_rate_at(unknown, span.to, 0 - total);
  }
}

void Books::advance(LedgerTime now, int64_t step_s) {
  now = std::max<LedgerTime>(now, 1);
  if (head_.began == 0) head_.began = head_.recorded_until = now;
  // The present on the clock that the books have followed so far. Reads may have reached it.
  const bool is_small_step_forward = step_s > 0 && step_s <= kMaxAbsorbedStepS;
  const LedgerTime before = std::max(
      head_.recorded_until, ledger_time((now - (is_small_step_forward ? 0 : step_s)) * 1000));
  if (before - head_.recorded_until > kMaxSilenceS)
    interrupt({head_.recorded_until + kMaxSilenceS, before}, /*as_unknown=*/true);
  head_.recorded_until = std::max(before, now);
  if (std::abs(int64_t{now} - before) <= kMaxAbsorbedStepS) return;
  interrupt({before, now}, /*as_unknown=*/false);
  head_.recorded_until = now;
  head_.began = std::min(head_.began, now);
}

TallyKey Books::bounded(const TallyKey& key) const {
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
  for (const auto& [key, tally] : tallies_) {
    if (key.book != LedgerBook::kCapacity) break;
    for (size_t part = 0; part < report::kCapacityParts; ++part) {
      const auto column = tally.find(report::kCapacityPartNames[part]);
      if (column != tally.end()) net[key][part] -= column->second.rate;
    }
  }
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
  const bool is_tallied = key.book >= LedgerBook::kCapacity && key.book <= LedgerBook::kHostLosses;
  const size_t names = key.book == LedgerBook::kHostLosses ? 1 : 3;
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
