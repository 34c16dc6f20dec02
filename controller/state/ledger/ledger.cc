// Beyond these sizes, the listed names are recorded as "(other)":
// - 25,000 lines: Undefined accounts, in new lines.
// - 50,000 lines, or 512 bytes for a line's names: The account, user and queue.
// - 16 GPU types per line: Further types.
//
// A long report is read in pages, which all describe the moment at which the first page was read.
// If the ledger drops one of the report's boundaries meanwhile, the client starts again.
#include "controller/state/ledger/ledger.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/strip.h"
#include "common/base/check.h"
#include "common/base/hash.h"
#include "controller/state/ledger/usage_parts.h"

namespace xce::state {
namespace {

constexpr size_t kMaxMeterSpans = 64;
// The points that one entry visits, apart from the rest of the last series.
constexpr size_t kMinCompacted = 4000, kMaxCompacted = 64'000;
// A growing series merges its newest points at every eighth length.
constexpr size_t kMergeEvery = 8, kNewestPoints = 96;

// No GPU type has a space in its name.
constexpr char kPartPrefix[] = "millionths of ", kNotGpuPrefix[] = "resource ";

size_t resource_named(LedgerLine& line, const std::string& type) {
  std::vector<std::string>& types = line.gpu_types;
  const size_t position = std::find(types.begin(), types.end(), type) - types.begin();
  if (position == types.size()) {
    types.push_back(type);
    line.columns.resize(line.columns.size() + LedgerLine::kUses);
  }
  return Resources::kKinds + position;
}

size_t resource_of_gpu_type(LedgerLine& line, const std::string& type) {
  size_t before = 0;
  for (size_t i = 0; i < line.gpu_types.size() && line.gpu_types[i] != type; ++i)
    before += absl::StrContains(line.gpu_types[i], ' ') ? 0 : 1;
  return resource_named(line, before >= kMaxLedgerGpuTypes ? kLedgerOther : type);
}

void add_rate(const LedgerLine& line, size_t resource, uint64_t amount, LedgerRates* rates) {
  rates->resize(line.resources());
  (*rates)[resource] += amount;
}

void add_millionths(LedgerLine& line, size_t resource, uint64_t ppm, LedgerRates* rates) {
  if (ppm != 0)
    add_rate(line, resource_named(line, kPartPrefix + line.name_of(resource)), ppm, rates);
}

LedgerRates rates_of_host(LedgerLine& line, uint64_t price_micros) {
  const auto named = [&line](const char* name) {
    return resource_named(line, std::string(kNotGpuPrefix) + name);
  };
  LedgerRates rates;
  add_rate(line, named(kPoolHostsResource), 1, &rates);
  const size_t cost = named(kPoolCostResource);
  add_rate(line, cost, price_micros / kWholeDevicePpm, &rates);
  add_millionths(line, cost, price_micros % kWholeDevicePpm, &rates);
  return rates;
}

Resources resources_of(const LedgerLine& line, const LedgerRates& rates, bool counts_fractions) {
  Resources resources;
  std::copy_n(rates.begin(), resources.amounts.size(), resources.amounts.begin());
  for (size_t kind = 0; counts_fractions && kind < Resources::kKinds; ++kind)
    if (const std::optional<size_t> part = line.part_of(kind))
      resources.parts_ppm[kind] = rates[*part];
  return resources;
}

LedgerRates rates_of(LedgerLine& line, const std::string& weights, const std::vector<Alloc>& allocs,
                     bool counts_fractions) {
  if (allocs.empty()) return {};
  const BillingWeights prices = BillingWeights::parse(weights).value_or(BillingWeights());
  const Resources resources = counts_fractions ? prices.exactly(allocs) : prices.of(allocs);
  LedgerRates rates(resources.amounts.begin(), resources.amounts.end());
  for (size_t kind = 0; kind < Resources::kKinds; ++kind)
    add_millionths(line, kind, resources.parts_ppm[kind], &rates);
  for (const Alloc& alloc : allocs) {
    for (const Gres& gres : alloc.gres) {
      if (!absl::StartsWithIgnoreCase(gres.name, "gpu:")) continue;
      const size_t resource = resource_of_gpu_type(line, gres.name.substr(gres.name.find(':') + 1));
      if (counts_fractions && gres.fraction_ppm != 0)
        add_millionths(line, resource, gres.fraction_ppm, &rates);
      else
        add_rate(line, resource, gres.count, &rates);
    }
  }
  return rates;
}

LedgerTime moved(LedgerTime time, int64_t seconds) {
  return std::max<LedgerTime>(ledger_time((time + seconds) * 1000), 1);
}

}  // namespace

JobId host_meter_id(const std::string& instance_key) {
  Hash128 hash;
  hash.add(instance_key);
  return kFirstHostMeter | hash.a;
}

std::string LedgerLine::name_of(size_t resource) const {
  if (resource < Resources::kKinds) return Resources::kNames[resource];
  absl::string_view type = gpu_types[resource - Resources::kKinds];
  const bool is_gpu_type = !absl::ConsumePrefix(&type, kNotGpuPrefix);
  return (is_gpu_type ? "gres/gpu:" : "") + std::string(type);
}

bool LedgerLine::is_part(size_t resource) const {
  return resource >= Resources::kKinds &&
         absl::StartsWith(gpu_types[resource - Resources::kKinds], kPartPrefix);
}

std::optional<size_t> LedgerLine::part_of(size_t resource) const {
  if (gpu_types.empty()) return std::nullopt;
  const auto found = std::find(gpu_types.begin(), gpu_types.end(), kPartPrefix + name_of(resource));
  if (found == gpu_types.end()) return std::nullopt;
  return Resources::kKinds + static_cast<size_t>(found - gpu_types.begin());
}

int64_t LedgerMeter::seconds_until(LedgerTime time) const {
  int64_t seconds = earlier_s;
  for (const LedgerSpan& span : spans) seconds += std::clamp(time, span.from, span.to) - span.from;
  return seconds;
}

void Ledger::change(LedgerLine& line, LedgerLine::Use use, const LedgerRates& rates, int sign,
                    LedgerTime time) {
  for (size_t resource = 0; resource < std::min(rates.size(), line.resources()); ++resource) {
    if (rates[resource] == 0) continue;
    const uint64_t by = sign > 0 ? rates[resource] : 0 - rates[resource];
    edit_series(line.columns[LedgerLine::column_of(resource, use)], [&](LedgerSeries& series) {
      const size_t before = series.size();
      change_rate(series, time, by);
      if (series.size() != before && series.size() % kMergeEvery == 0)
        merge_points({head_.periods, time, line.reset, false}, kNewestPoints, &series);
    });
  }
}

LedgerKey Ledger::bounded(LedgerKey key) const {
  if (key.account.size() + key.user.size() + key.queue.size() > kMaxLedgerKeyBytes ||
      (lines_.size() >= kMaxLedgerLines && lines_.count(key) == 0))
    return {kLedgerOther, kLedgerOther, kLedgerOther};
  return key;
}

void Ledger::start(JobId id, LedgerKey key, const std::string& weights,
                   const std::vector<Alloc>& allocs, LedgerTime time, bool counts_fractions) {
  key = bounded(std::move(key));
  // A second meter could not be stopped, and would bill for ever.
  XCE_CHECK(meters_.count(id) == 0);
  LedgerLine& line = lines_[key];
  LedgerMeter meter{std::move(key),
                    weights,
                    rates_of(line, weights, allocs, counts_fractions),
                    {{time, LedgerMeter::kOpen}}};
  change(line, LedgerLine::kUsed, meter.rates, 1, time);
  meters_.emplace_hint(meters_.end(), id, std::move(meter));
}

void Ledger::count_placement(JobId id, bool first_attempt, uint64_t wait_s) {
  const LedgerMeter& meter = meters_.at(id);
  LedgerLine& line = lines_[meter.key];
  const auto count = [&](LedgerLine::Counter counter, uint64_t value) {
    if (value == 0) return;
    edit_series(line.columns[counter], [&](LedgerSeries& series) {
      uint64_t& amount = point_at(series, start_of_hour(meter.spans.front().from)).amount;
      amount = counter == LedgerLine::kMaxWait ? std::max(amount, value) : amount + value;
    });
  };
  count(LedgerLine::kJobs, first_attempt ? 1 : 0);
  count(LedgerLine::kAttempts, 1);
  count(LedgerLine::kWait, wait_s);
  count(LedgerLine::kMaxWait, wait_s);
}

void Ledger::pause(JobId id, LedgerTime now) {
  LedgerMeter& meter = meters_.at(id);
  LedgerSpan& span = meter.spans.back();
  if (meter.paused()) return;
  span.to = std::max(span.from, now);
  change(lines_[meter.key], LedgerLine::kUsed, meter.rates, -1, span.to);
}

void Ledger::resume(JobId id, LedgerTime now) {
  LedgerMeter& meter = meters_.at(id);
  if (!meter.paused()) return;
  meter.spans.push_back({std::max(meter.spans.back().to, now), LedgerMeter::kOpen});
  change(lines_[meter.key], LedgerLine::kUsed, meter.rates, 1, meter.spans.back().from);
  if (meter.spans.size() <= kMaxMeterSpans) return;
  meter.earlier_s += meter.spans.front().to - meter.spans.front().from;
  meter.spans.erase(meter.spans.begin());
}

Resources Ledger::release(JobId id, const std::vector<Alloc>& kept, const Release& how,
                          LedgerWaste* waste) {
  LedgerMeter& meter = meters_.at(id);
  LedgerLine& line = lines_[meter.key];
  XCE_CHECK(line.resources() >= meter.rates.size());  // each stop cancels a start in the same line
  const std::optional<size_t> parts = line.part_of(Resources::kGpu);
  const bool counts_fractions = parts && *parts < meter.rates.size() && meter.rates[*parts] != 0;
  LedgerRates freed =
      std::exchange(meter.rates, rates_of(line, meter.weights, kept, counts_fractions));
  freed.resize(line.resources());
  for (size_t i = 0; i < meter.rates.size(); ++i) {
    meter.rates[i] = std::min(meter.rates[i], freed[i]);  // hosts and racks may have grown
    freed[i] -= meter.rates[i];
  }

  if (waste != nullptr) *waste = {how.use, freed, {}};
  int64_t left_s = how.seconds - meter.earlier_s;
  for (const LedgerSpan& span : meter.spans) {
    const auto end =
        static_cast<LedgerTime>(std::clamp<int64_t>(span.from + left_s, span.from, span.to));
    left_s -= end - span.from;
    change(line, LedgerLine::kUsed, freed, -1, end);
    // This end replaces the one that pause() has recorded.
    if (span.to != LedgerMeter::kOpen) change(line, LedgerLine::kUsed, freed, 1, span.to);
    const LedgerTime wasted_from = std::max(span.from, how.checkpoint);
    if (how.use == LedgerLine::kUsed || wasted_from >= end) continue;
    change(line, how.use, freed, 1, wasted_from);
    change(line, how.use, freed, -1, end);
    if (waste != nullptr) waste->spans.push_back({wasted_from, end});
  }
  if (kept.empty()) meters_.erase(id);
  return resources_of(line, freed, counts_fractions);
}

void Ledger::take_back(const LedgerKey& key, const LedgerWaste& waste) {
  const auto found = lines_.find(bounded(key));
  if (found == lines_.end()) return;
  LedgerLine& line = found->second;
  for (size_t resource = 0; resource < std::min(waste.rates.size(), line.resources()); ++resource) {
    edit_series(line.columns[LedgerLine::column_of(resource, waste.use)],
                [&](LedgerSeries& series) {
                  for (const LedgerSpan span : waste.spans)
                    take_rate(series, span, waste.rates[resource]);
                });
  }
}

void Ledger::meter_host(JobId id, LedgerKey key, uint64_t price_micros, LedgerTime now) {
  key = bounded(std::move(key));
  LedgerLine& line = lines_[key];
  LedgerRates rates = rates_of_host(line, price_micros);
  if (const auto old = meters_.find(id); old != meters_.end()) {
    LedgerRates before = old->second.rates;
    before.resize(rates.size());
    if (&lines_[old->second.key] == &line && before == rates) return;
    end(id, now);
  }
  change(line, LedgerLine::kUsed, rates, 1, now);
  meters_.emplace(id,
                  LedgerMeter{std::move(key), "", std::move(rates), {{now, LedgerMeter::kOpen}}});
}

void Ledger::end(JobId id, LedgerTime now) {
  if (const auto it = meters_.find(id); it != meters_.end())
    release(id, {}, {it->second.seconds_until(now)});
}

Resources Ledger::charge(LedgerKey key, const std::string& weights,
                         const std::vector<Alloc>& allocs, LedgerSpan span) {
  LedgerLine& line = lines_[bounded(std::move(key))];
  LedgerRates rates = rates_of(line, weights, allocs, /*counts_fractions=*/true);
  rates.resize(line.resources());
  rates[Resources::kWall] = 0;
  change(line, LedgerLine::kUsed, rates, 1, span.from);
  change(line, LedgerLine::kUsed, rates, -1, span.to);
  return resources_of(line, rates, /*counts_fractions=*/true);
}

void Ledger::miss(JobId id, LedgerSpan span) {
  LedgerMeter& meter = meters_.at(id);
  const LedgerTime from = std::max(span.from, meter.unseen_until);
  if (from > span.to) return;
  meter.unseen_s += meter.seconds_until(span.to) - meter.seconds_until(from);
  meter.unseen_until = span.to;
}

void Ledger::waive_until(JobId id, LedgerTime start) {
  LedgerMeter& meter = meters_.at(id);
  meter.waived_s = std::min<int64_t>(meter.unseen_s, meter.seconds_until(start));
  meter.unseen_s -= meter.waived_s;
}

void Ledger::move_meter(JobId id, int64_t seconds) {
  LedgerMeter& meter = meters_.at(id);
  LedgerLine& line = lines_[meter.key];
  const auto move = [&](LedgerTime* time, int sign) {
    change(line, LedgerLine::kUsed, meter.rates, -sign, *time);
    *time = moved(*time, seconds);
    change(line, LedgerLine::kUsed, meter.rates, sign, *time);
  };
  for (LedgerSpan& span : meter.spans) {
    move(&span.from, 1);
    if (span.to != LedgerMeter::kOpen) move(&span.to, -1);
  }
  if (meter.unseen_until != 0) meter.unseen_until = moved(meter.unseen_until, seconds);
}

void Ledger::follow_clock(int64_t offset_ms, int64_t seconds) {
  head_.clock_offset_ms = offset_ms;
  if (seconds == 0) return;
  for (auto& [key, line] : lines_)
    if (line.reset != 0) line.reset = moved(line.reset, seconds);
  for (const auto& [id, meter] : meters_) move_meter(id, seconds);
}

void Ledger::reset(const std::string& account, const std::string& user, LedgerTime now) {
  // A line without a queue records that the usage from before the ledger is reset, too.
  if (head_.began_ms != 0 && lines_.size() < kMaxLedgerLines &&
      account.size() + user.size() <= kMaxLedgerKeyBytes)
    lines_.try_emplace({account, user, ""});
  for (auto it = lines_.lower_bound({account, user, ""});
       it != lines_.end() && it->first.account == account &&
       (user.empty() || it->first.user == user);
       ++it)
    it->second.reset = now;
}

void Ledger::compact(LedgerTime now, size_t max_points) {
  // A clock that was far ahead must not cost the future its boundaries.
  for (LedgerTime& from : head_.periods.kept_from) from = std::min(from, now);
  if (points_ <= max_points && long_series_ == 0) return;
  const size_t excess = points_ - std::min(points_, max_points);
  const size_t most = std::clamp(excess, kMinCompacted, kMaxCompacted);
  auto it = lines_.lower_bound(head_.next_key);
  uint32_t& column = head_.next_column;
  for (size_t visits = 0; it != lines_.end() && visits < most;) {
    LedgerLine& line = it->second;
    if (column >= line.columns.size()) {
      ++it;
      column = 0;
      continue;
    }
    edit_series(line.columns[column], [&](LedgerSeries& series) {
      visits += 1 + series.size();
      merge_points({head_.periods, now, line.reset, column == LedgerLine::kMaxWait}, series.size(),
                   &series);
      series.shrink_to_fit();
    });
    ++column;
  }
  head_.next_key = it == lines_.end() ? LedgerKey() : it->first;
  if (it == lines_.end() && (points_ > max_points || long_series_ != 0)) head_.periods.coarsen(now);
}

bool Ledger::restore(const LedgerKey& key, const LedgerLine& line) {
  if (line.columns.size() != LedgerLine::column_of(line.resources(), LedgerLine::kUsed) ||
      !std::all_of(line.columns.begin(), line.columns.end(), is_in_order) ||
      !lines_.emplace(key, line).second)
    return false;
  for (const LedgerSeries& series : line.columns) {
    points_ += series.size();
    if (series.size() > kMaxSeriesPoints) ++long_series_;
  }
  return true;
}

bool Ledger::restore(JobId id, const LedgerMeter& meter) {
  const auto backwards = [](const LedgerSpan& span) { return span.to < span.from; };
  return !meter.spans.empty() && std::none_of(meter.spans.begin(), meter.spans.end(), backwards) &&
         meters_.emplace(id, meter).second;
}

std::map<LedgerKey, LedgerRates> Ledger::unmetered_rates() const {
  std::map<LedgerKey, LedgerRates> all;
  for (const auto& [key, line] : lines_) {
    LedgerRates& rates = all[key];
    for (size_t resource = 0; resource < line.resources(); ++resource)
      rates.push_back(final_rate(line.columns[LedgerLine::column_of(resource, LedgerLine::kUsed)]));
  }
  for (const auto& [id, meter] : meters_) {
    if (meter.paused()) continue;
    LedgerRates& rates = all[meter.key];
    rates.resize(std::max(rates.size(), meter.rates.size()));
    for (size_t i = 0; i < meter.rates.size(); ++i) rates[i] -= meter.rates[i];
  }
  return all;
}

void Ledger::repair(LedgerTime now) {
  for (auto it = meters_.begin(); it != meters_.end();)
    it = lines_.count(it->second.key) == 0 ? meters_.erase(it) : std::next(it);
  for (const auto& [key, rates] : unmetered_rates()) {
    LedgerLine& line = lines_[key];
    LedgerTime end = now;
    for (const LedgerSeries& series : line.columns)
      if (!series.empty()) end = std::max(end, series.back().last);
    change(line, LedgerLine::kUsed, rates, -1, end);
  }
}

bool Ledger::is_consistent() const {
  for (const auto& [key, rates] : unmetered_rates())
    if (rates != LedgerRates(rates.size())) return false;
  size_t counted = 0;
  for (const auto& [key, line] : lines_) {
    if (!std::all_of(line.columns.begin(), line.columns.end(), is_in_order)) return false;
    for (const LedgerSeries& series : line.columns) counted += series.size();
  }
  return counted == points_;
}

}  // namespace xce::state
