// Arithmetic on the series of a GpuUsage, which has a bounded number of equal intervals. PURE.
#ifndef XCE_MODEL_TYPES_GPU_SERIES_H_
#define XCE_MODEL_TYPES_GPU_SERIES_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "model/types/gpu_usage.h"

namespace xce {

inline constexpr size_t kMaxGpuIntervals = 120;
inline constexpr size_t kMaxEarlierGpuIntervals = 30;  // of an attempt that is not the newest

// The time of some GPUs, summed over them.
struct GpuTime {
  uint64_t busy_ms = 0, measured_ms = 0;

  // The mean utilization from 0 to 100. Empty if nothing was measured.
  std::optional<double> percent() const;
};

// Spreads `time` evenly from `from_ms` to `to_ms`. The caller has set the series' start_ms, and
// anything earlier counts for the first interval. The first call chooses the interval's length.
void add_gpu_time(GpuTime time, int64_t from_ms, int64_t to_ms, GpuUsage* series);

// Doubles the interval until there are at most `most` intervals, which is at least 1.
void coarsen(size_t most, GpuUsage* series);

std::vector<GpuTime> intervals_of(const GpuUsage& series);
GpuTime total_of(const GpuUsage& series);

}  // namespace xce

#endif  // XCE_MODEL_TYPES_GPU_SERIES_H_
