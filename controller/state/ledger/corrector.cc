#include "controller/state/ledger/corrector.h"

#include <algorithm>
#include <utility>

#include "controller/state/ledger/usage_parts.h"

namespace xce::state {
namespace {

constexpr LedgerTime kEndOfTime = LedgerMeter::kOpen - 1;

}  // namespace

LedgerCorrector::LedgerCorrector(Ledger* ledger, const LedgerCorrection& correction, LedgerTime now)
    : ledger_(*ledger), key_{correction.account, correction.user, correction.queue}, now_(now) {
  const auto boundary = [&](int64_t time_ms) {
    const LedgerTime time = ledger_time(time_ms);
    return time >= now ? kEndOfTime : ledger_.head().periods.nearest(time, now);
  };
  period_ = {boundary(correction.since_ms),
             correction.until_ms == 0 ? kEndOfTime : boundary(correction.until_ms)};
  for (const auto& [id, meter] : ledger_.meters()) {
    const LedgerKey& key = meter.key;
    if (key.user == key_.user && key.account == key_.account && key.queue == key_.queue) {
      meters_.push_back(&meter);
    }
  }
}

std::optional<size_t> LedgerCorrector::resource_named(const std::string& name) const {
  for (size_t kind = 0; kind < Resources::kKinds; ++kind) {
    if (name == Resources::kNames[kind]) return kind;
  }
  const auto line = ledger_.lines().find(key_);
  if (line == ledger_.lines().end()) return std::nullopt;
  const std::vector<std::string>& types = line->second.gpu_types;
  for (size_t i = 0; i < types.size(); ++i) {
    const size_t resource = Resources::kKinds + i;
    if (!line->second.is_part(resource) && name == line->second.name_of(resource)) return resource;
  }
  return std::nullopt;
}

LedgerSeries LedgerCorrector::finished_usage(size_t resource) const {
  const auto line = ledger_.lines().find(key_);
  if (line == ledger_.lines().end()) return {};
  LedgerSeries series = line->second.columns[LedgerLine::column_of(resource, LedgerLine::kUsed)];
  for (const LedgerMeter* const meter : meters_) {
    if (resource >= meter->rates.size()) continue;
    for (const LedgerSpan& span : meter->spans) {
      add_rate_within(series, span, 0 - meter->rates[resource]);
    }
  }
  return series;
}

uint64_t LedgerCorrector::finished_total(size_t resource) const {
  return total_usage(usage_parts(finished_usage(resource), period_));
}

std::optional<size_t> LedgerCorrector::part_of(size_t resource) const {
  const auto line = ledger_.lines().find(key_);
  return line == ledger_.lines().end() ? std::nullopt : line->second.part_of(resource);
}

uint64_t LedgerCorrector::creditable(size_t resource) const {
  const std::optional<size_t> part = part_of(resource);
  return saturating_add(finished_total(resource), part ? whole_units(finished_total(*part)) : 0);
}

uint64_t LedgerCorrector::credit(size_t resource, uint64_t seconds) {
  const uint64_t whole = std::min(seconds, finished_total(resource));
  const uint64_t since_reset = credit_column(resource, whole);
  const std::optional<size_t> part = part_of(resource);
  if (!part || whole == seconds) return since_reset;
  const uint64_t ppm =
      std::min(saturating_multiply(seconds - whole, kWholeDevicePpm), finished_total(*part));
  return since_reset + whole_units(credit_column(*part, ppm));
}

uint64_t LedgerCorrector::credit_column(size_t resource, uint64_t seconds) {
  LedgerLine& line = ledger_.lines_.at(key_);
  const LedgerSeries finished = finished_usage(resource);
  const std::vector<UsagePart> parts = usage_parts(finished, period_);
  ledger_.edit_series(line.columns[LedgerLine::column_of(resource, LedgerLine::kUsed)],
                      [&](LedgerSeries& series) { take_usage(series, parts, seconds); });
  // Lost work is a part of the usage, so it cannot exceed what is left.
  uint64_t left = total_usage(parts) - seconds;
  for (const LedgerLine::Use use : {LedgerLine::kPreempted, LedgerLine::kFailed}) {
    ledger_.edit_series(line.columns[LedgerLine::column_of(resource, use)],
                        [&](LedgerSeries& series) {
                          const std::vector<UsagePart> lost = usage_parts(series, period_);
                          const uint64_t kept = std::min(total_usage(lost), left);
                          take_usage(series, lost, total_usage(lost) - kept);
                          left -= kept;
                        });
  }
  const LedgerSpan after_reset{std::max(period_.from, line.reset), period_.to};
  return std::min(seconds, total_usage(usage_parts(finished, after_reset)));
}

LedgerTime LedgerCorrector::end() const {
  return std::max<LedgerTime>(std::min(period_.to, now_), 1);
}

uint64_t LedgerCorrector::charge(size_t resource, uint64_t seconds) {
  LedgerLine& line = ledger_.lines_[key_];
  ledger_.edit_series(line.columns[LedgerLine::column_of(resource, LedgerLine::kUsed)],
                      [&](LedgerSeries& series) {
                        add_rate_within(series, {end() - 1, end()}, seconds);
                      });
  return ends_after_reset() ? seconds : 0;
}

void LedgerCorrector::record(LedgerCorrection correction, size_t most) {
  std::vector<LedgerCorrection>& all = ledger_.head_.corrections;
  correction.number = all.empty() ? 1 : all.back().number + 1;
  if (all.size() >= most) all.erase(all.begin());
  all.push_back(std::move(correction));
}

}  // namespace xce::state
