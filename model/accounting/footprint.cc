#include "model/accounting/footprint.h"

#include <algorithm>
#include <set>
#include <utility>

#include "model/types/gpu_fractions.h"
#include "model/types/host_choice.h"

namespace xce {
namespace {

// Shards are parts of the GPUs, so only those that the job has asked for are listed beside them.
Alloc with_shards(Alloc whole, uint32_t shards) {
  if (shards_per_gpu(whole.gres) == 0) return whole;
  const auto is_shard = [](const Gres& gres) { return gres.name == kShard; };
  whole.gres.erase(std::remove_if(whole.gres.begin(), whole.gres.end(), is_shard),
                   whole.gres.end());
  if (shards != 0) whole.gres.push_back({std::string(kShard), shards});
  return whole;
}

}  // namespace

Exclusivity exclusivity_of(const JobSpec& spec) {
  if (spec.options->exclusive_racks) return Exclusivity::kRacks;
  return spec.exclusive ? Exclusivity::kHosts : Exclusivity::kNone;
}

std::vector<Alloc> footprint_of(const std::vector<Alloc>& allocs, Exclusivity exclusivity,
                                const HostInventory& hosts) {
  if (exclusivity == Exclusivity::kNone) return allocs;
  std::vector<Alloc> footprint;
  footprint.reserve(allocs.size());
  for (const Alloc& alloc : allocs) {
    std::optional<Alloc> whole = hosts.whole_host(alloc.host);
    footprint.push_back(whole ? with_shards(*std::move(whole), shards_in(alloc.gres))
                              : Alloc(alloc));
  }
  if (exclusivity == Exclusivity::kHosts || allocs.empty()) return footprint;
  std::set<std::string_view> own;
  for (const Alloc& alloc : allocs) own.insert(alloc.host);
  for (Alloc& whole : hosts.whole_racks(allocs))
    if (own.count(whole.host) == 0) footprint.push_back(with_shards(std::move(whole), 0));
  return footprint;
}

uint64_t gres_ppm_in(const std::vector<Gres>& gres, std::string_view kind) {
  uint64_t ppm = 0;
  for (const Gres& one : gres)
    if (is_kind_of(one.name, kind)) ppm += uint64_t{one.count} * held_ppm(one);
  return ppm;
}

}  // namespace xce
