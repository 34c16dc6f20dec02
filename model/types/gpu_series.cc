#include "model/types/gpu_series.h"

#include <algorithm>
#include <utility>

namespace xce {
namespace {

// Keeps interval_s within its type, whatever the clocks say.
constexpr uint64_t kMaxSpanMs = uint64_t{30} * 365 * 86'400'000;

uint64_t offset_ms(const GpuUsage& series, int64_t time_ms) {
  if (time_ms <= series.start_ms) return 0;
  return std::min(static_cast<uint64_t>(time_ms) - static_cast<uint64_t>(series.start_ms),
                  kMaxSpanMs);
}

uint64_t share_of(uint64_t amount, uint64_t part, uint64_t whole) {
  return static_cast<uint64_t>(static_cast<__uint128_t>(amount) * part / whole);
}

void double_interval(GpuUsage* series) {
  for (std::vector<uint64_t>* const list : {&series->busy_ms, &series->measured_ms}) {
    std::vector<uint64_t> pairs((list->size() + 1) / 2);
    for (size_t i = 0; i < list->size(); ++i) pairs[i / 2] += (*list)[i];
    *list = std::move(pairs);
  }
  series->interval_s *= 2;
}

}  // namespace

std::optional<double> GpuTime::percent() const {
  if (measured_ms == 0) return std::nullopt;
  return 100 * static_cast<double>(std::min(busy_ms, measured_ms)) /
         static_cast<double>(measured_ms);
}

void add_gpu_time(GpuTime time, int64_t from_ms, int64_t to_ms, GpuUsage* series) {
  if (time.measured_ms == 0) return;
  time.busy_ms = std::min(time.busy_ms, time.measured_ms);
  const uint64_t from = offset_ms(*series, from_ms);
  const uint64_t to = std::max(offset_ms(*series, to_ms), from + 1);
  if (series->interval_s == 0) series->interval_s = static_cast<uint32_t>((to - from + 999) / 1000);
  while (to > uint64_t{series->interval_s} * 1000 * kMaxGpuIntervals) double_interval(series);
  const uint64_t interval_ms = uint64_t{series->interval_s} * 1000;
  const size_t end = (to - 1) / interval_ms + 1;
  series->measured_ms.resize(std::max(series->measured_ms.size(), end));
  series->busy_ms.resize(series->measured_ms.size());
  GpuTime added;
  for (size_t i = from / interval_ms; i < end; ++i) {
    const uint64_t measured_ms =
        share_of(time.measured_ms, std::min((i + 1) * interval_ms, to) - from, to - from);
    const uint64_t busy_ms = share_of(time.busy_ms, measured_ms, time.measured_ms);
    series->busy_ms[i] += busy_ms - added.busy_ms;
    series->measured_ms[i] += measured_ms - added.measured_ms;
    added = {busy_ms, measured_ms};
  }
}

void coarsen(size_t most, GpuUsage* series) {
  while (series->measured_ms.size() > most) double_interval(series);
}

std::vector<GpuTime> intervals_of(const GpuUsage& series) {
  std::vector<GpuTime> intervals(std::min(series.busy_ms.size(), series.measured_ms.size()));
  for (size_t i = 0; i < intervals.size(); ++i)
    intervals[i] = {series.busy_ms[i], series.measured_ms[i]};
  return intervals;
}

GpuTime total_of(const GpuUsage& series) {
  GpuTime total;
  for (const GpuTime& each : intervals_of(series)) {
    total.busy_ms += each.busy_ms;
    total.measured_ms += each.measured_ms;
  }
  return total;
}

}  // namespace xce
