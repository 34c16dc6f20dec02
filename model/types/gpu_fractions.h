// Parts of a GPU: fractions, and Slurm's shards. PURE.
//
// A job has at most one fraction per host. Its request is a Gres of one GPU with fraction_ppm, or a
// number of "shard". Its allocation always names the card, and for shards also lists those.
#ifndef XCE_MODEL_TYPES_GPU_FRACTIONS_H_
#define XCE_MODEL_TYPES_GPU_FRACTIONS_H_

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <string_view>
#include <vector>

#include "model/types/allocation.h"

namespace xce {

inline constexpr std::string_view kShard = "shard";
inline constexpr uint32_t kMinFractionPpm = 1000;
inline constexpr uint32_t kMaxShardsPerGpu = kWholeDevicePpm / kMinFractionPpm;

// Whether the name is "gpu" or "gpu:TYPE".
inline bool is_gpu(std::string_view name) { return name == "gpu" || name.substr(0, 4) == "gpu:"; }

// The fraction in a request or an allocation; 0: it has only whole devices.
inline uint32_t fraction_ppm_in(const std::vector<Gres>& gres) {
  for (const Gres& each : gres) {
    if (each.fraction_ppm != 0) return each.fraction_ppm;
  }
  return 0;
}

// The shards that a request, an allocation or a host has.
inline uint32_t shards_in(const std::vector<Gres>& gres) {
  for (const Gres& each : gres) {
    if (each.name == kShard) return each.count;
  }
  return 0;
}

// A host's shards are divided evenly among its GPUs. 0: it has no GPUs, or fewer shards than GPUs.
// "shard" is then an ordinary resource.
inline uint32_t shards_per_gpu(const std::vector<Gres>& of_host) {
  uint64_t gpus = 0;
  for (const Gres& each : of_host) gpus += is_gpu(each.name) ? each.count : 0;
  if (gpus == 0) return 0;
  return static_cast<uint32_t>(std::min<uint64_t>(shards_in(of_host) / gpus, kMaxShardsPerGpu));
}

// The fraction for these shards. It is kWholeDevicePpm for all shards of a card, and larger if they
// do not fit on one. `per_gpu` must not be 0.
inline uint32_t fraction_of_shards(uint32_t shards, uint32_t per_gpu) {
  return static_cast<uint32_t>(uint64_t{std::min(shards, per_gpu + 1)} * kWholeDevicePpm / per_gpu);
}

inline double to_fraction(uint32_t ppm) { return static_cast<double>(ppm) / kWholeDevicePpm; }
inline uint32_t to_ppm(double fraction) {
  return static_cast<uint32_t>(std::lround(fraction * kWholeDevicePpm));
}

// How much of each of its devices this entry of an allocation holds.
inline uint32_t held_ppm(const Gres& gres) {
  return gres.fraction_ppm == 0 ? kWholeDevicePpm : gres.fraction_ppm;
}

}  // namespace xce

#endif  // XCE_MODEL_TYPES_GPU_FRACTIONS_H_
