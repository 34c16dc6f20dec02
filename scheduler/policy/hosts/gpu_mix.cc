#include "scheduler/policy/hosts/gpu_mix.h"

#include <algorithm>
#include <cmath>

#include "absl/algorithm/container.h"
#include "absl/container/inlined_vector.h"
#include "model/types/gpu_fractions.h"

namespace xce::sched {
namespace {

constexpr size_t kMaxSizes = 64;     // bounds the time per host; the rarest size gives way
constexpr double kMaxJobs = 10'000;  // all counts are halved when they reach this sum

}  // namespace

struct GpuMix::Room {
  double cpus = 0, memory_mb = 0;
  uint32_t whole_gpus = 0;
  absl::InlinedVector<uint32_t, 16> rests_ppm;  // of the cards that are partly used
};

void GpuMix::learn(const fit::HostNeed& need, std::vector<std::string> types) {
  Size seen{static_cast<uint32_t>(std::min<uint64_t>(gpus_in(need.gres), UINT32_MAX)),
            fraction_ppm_in(need.gres), shards_in(need.gres), std::move(types)};
  for (const Gres& gres : need.gres)
    if (is_gpu(gres.name) && gres.name != "gpu") seen.types = {gres.name};
  auto size = std::find_if(sizes_.begin(), sizes_.end(), [&seen](const Size& each) {
    return each.gpus == seen.gpus && each.fraction_ppm == seen.fraction_ppm &&
           each.shards == seen.shards && each.types == seen.types;
  });
  if (size == sizes_.end() && sizes_.size() < kMaxSizes) {
    size = sizes_.insert(size, seen);
  } else if (size == sizes_.end()) {
    size = std::min_element(sizes_.begin(), sizes_.end(),
                            [](const Size& a, const Size& b) { return a.jobs < b.jobs; });
    jobs_ -= size->jobs;
    *size = seen;
  }
  size->jobs += 1;
  size->cpus += need.cpus;
  size->memory_mb += static_cast<double>(need.memory_mb);
  jobs_ += 1;
  if (jobs_ < kMaxJobs) return;
  jobs_ /= 2;
  for (Size& each : sizes_) {
    each.jobs /= 2;
    each.cpus /= 2;
    each.memory_mb /= 2;
  }
}

bool GpuMix::has_types() const {
  return absl::c_any_of(sizes_, [](const Size& size) { return !size.types.empty(); });
}

void GpuMix::set_supply(const FreeGpus& free_ppm) {
  uint64_t all_ppm = 0;
  for (const auto& [type, ppm] : free_ppm) all_ppm += ppm;
  for (Size& size : sizes_) {
    uint64_t own_ppm = 0;
    for (const std::string& type : size.types) {
      if (const auto found = free_ppm.find(type); found != free_ppm.end()) own_ppm += found->second;
    }
    size.scarcity = own_ppm == 0 ? 1 : static_cast<double>(all_ppm) / static_cast<double>(own_ppm);
  }
}

double GpuMix::value_ppm(const Room& room, const Amounts& free) const {
  const uint32_t shards_per_gpu = free.shards_per_gpu;
  const auto part_ppm = [shards_per_gpu](const Size& size) {
    const bool sharded = size.shards != 0 && shards_per_gpu != 0;
    return sharded ? fraction_of_shards(size.shards, shards_per_gpu) : size.fraction_ppm;
  };
  double gpus_ppm = 0;
  double cpus = 0;
  double memory_mb = 0;
  for (const Size& size : sizes_) {
    const uint32_t ppm = part_ppm(size);
    gpus_ppm += size.jobs * (ppm != 0 ? ppm : static_cast<double>(size.gpus) * kWholeDevicePpm);
    cpus += size.cpus;
    memory_mb += size.memory_mb;
  }
  double supported_ppm = cpus > 0 ? gpus_ppm * room.cpus / cpus : gpus_ppm;
  if (memory_mb > 0) supported_ppm = std::min(supported_ppm, gpus_ppm * room.memory_mb / memory_mb);
  double value = 0;
  for (const Size& size : sizes_) {
    if (size.cpus > room.cpus * size.jobs || size.memory_mb > room.memory_mb * size.jobs) continue;
    const auto is_its_type = [&size](const Gres& gres) {
      return absl::c_linear_search(size.types, gres.name);
    };
    if (!size.types.empty() && std::none_of(free.gres.begin(), free.gres.end(), is_its_type))
      continue;
    double usable_ppm = 0;
    if (const uint32_t ppm = part_ppm(size); ppm != 0) {
      usable_ppm = static_cast<double>(room.whole_gpus) * kWholeDevicePpm;
      for (const uint32_t rest : room.rests_ppm) usable_ppm += rest >= ppm ? rest : 0;
    } else if (size.gpus != 0) {
      usable_ppm =
          static_cast<double>(room.whole_gpus - room.whole_gpus % size.gpus) * kWholeDevicePpm;
    }
    value += size.jobs * size.scarcity * std::min(usable_ppm, supported_ppm);
  }
  return value / jobs_;
}

int32_t GpuMix::loss(const Amounts& free, const fit::HostNeed& need) const {
  if (sizes_.empty()) return 0;
  Room room{static_cast<double>(free.cpus), static_cast<double>(free.memory_mb),
            free.gres_count("gpu")};
  const size_t card = free.card_for(need);
  size_t rest_of_card = kNoCard;
  for (size_t i = 0; i < free.cards.size(); ++i) {
    const uint32_t rest_ppm = free.cards[i].free_ppm;
    if (rest_ppm == 0 || rest_ppm == kWholeDevicePpm) continue;
    if (i == card) rest_of_card = room.rests_ppm.size();
    room.rests_ppm.push_back(rest_ppm);
  }
  if (room.whole_gpus == 0 && room.rests_ppm.empty()) return 0;
  const double before_ppm = value_ppm(room, free);

  room.cpus = need.exclusive ? 0 : room.cpus - need.cpus;
  room.memory_mb =
      need.all_memory ? 0 : room.memory_mb - static_cast<double>(free.memory_mb_for(need));
  if (card == kNoCard) {
    room.whole_gpus -= std::min<uint64_t>(room.whole_gpus, gpus_in(need.gres));
  } else if (rest_of_card != kNoCard) {
    room.rests_ppm[rest_of_card] -= free.fraction_ppm_for(need);
  } else {
    --room.whole_gpus;
    room.rests_ppm.push_back(kWholeDevicePpm - free.fraction_ppm_for(need));
  }
  const double loss_ppm = before_ppm - value_ppm(room, free);
  return static_cast<int32_t>(std::lround(std::min<double>(loss_ppm / 1000, INT32_MAX)));
}

}  // namespace xce::sched
