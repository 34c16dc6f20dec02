#include "controller/state/tables/held_devices.h"

#include <algorithm>
#include <set>

#include "model/types/gpu_fractions.h"

namespace xce::state {
namespace {

bool offers(const Gres& offered, uint32_t index) {
  const std::vector<uint32_t>& all = offered.indices;
  return all.empty() ? index < offered.count : std::count(all.begin(), all.end(), index) != 0;
}

}  // namespace

uint32_t HeldDevices::take(const Gres& held) {
  uint32_t shared = 0;
  for (const uint32_t index : held.indices) {
    uint32_t& ppm = ppm_[held.name][index];
    shared += ppm != 0 && held.fraction_ppm != 0 ? 1 : 0;
    ppm += held_ppm(held);
  }
  return held.count - shared;
}

uint32_t HeldDevices::release(const Gres& held) {
  uint32_t shared = 0;
  for (const uint32_t index : held.indices) {
    if (ppm_of(held.name, index) <= held_ppm(held) || held.fraction_ppm == 0) {
      ppm_[held.name].erase(index);
      if (ppm_[held.name].empty()) ppm_.erase(held.name);
    } else {
      ppm_[held.name][index] -= held.fraction_ppm;
      ++shared;
    }
  }
  return held.count - shared;
}

bool HeldDevices::has_room(const Gres& wanted, const Gres& offered, uint32_t used,
                           Numbers numbers) const {
  const std::set<uint32_t> named(wanted.indices.begin(), wanted.indices.end());
  const bool must_name = !named.empty() || wanted.fraction_ppm != 0;
  if (must_name && (named.size() != wanted.count || named.size() != wanted.indices.size())) {
    return false;
  }
  uint64_t needed = uint64_t{used} + wanted.count;
  for (const uint32_t index : named) {
    const uint64_t ppm = ppm_of(offered.name, index, numbers);
    if (!offers(offered, index) || ppm + held_ppm(wanted) > kWholeDevicePpm) return false;
    needed -= ppm_of(offered.name, index) != 0 ? 1 : 0;
  }
  if (numbers == Numbers::kPerHost && named.empty() &&
      lowest_free(offered, wanted.count, numbers).size() < wanted.count) {
    return false;
  }
  if (const auto held = ppm_.find(offered.name); held != ppm_.end() && !offered.indices.empty()) {
    const std::set<uint32_t> present(offered.indices.begin(), offered.indices.end());
    for (const auto& [index, ppm] : held->second) needed -= present.count(index) == 0 ? 1 : 0;
  }
  return needed <= offered.count;
}

std::vector<uint32_t> HeldDevices::lowest_free(const Gres& offered, uint32_t count,
                                               Numbers numbers) const {
  std::vector<uint32_t> free;
  for (uint32_t i = 0; i < offered.count && free.size() < count; ++i) {
    const uint32_t index = offered.indices.empty() ? i : offered.indices[i];
    if (ppm_of(offered.name, index, numbers) == 0) free.push_back(index);
  }
  return free;
}

uint32_t HeldDevices::ppm_of(const std::string& name, uint32_t index) const {
  const auto of_name = ppm_.find(name);
  if (of_name == ppm_.end()) return 0;
  const auto found = of_name->second.find(index);
  return found == of_name->second.end() ? 0 : found->second;
}

uint64_t HeldDevices::ppm_of(const std::string& name, uint32_t index, Numbers numbers) const {
  if (numbers == Numbers::kPerResource) return ppm_of(name, index);
  uint64_t ppm = 0;
  for (const auto& [each, held] : ppm_) ppm += is_gpu(each) ? ppm_of(each, index) : 0;
  return ppm;
}

}  // namespace xce::state
