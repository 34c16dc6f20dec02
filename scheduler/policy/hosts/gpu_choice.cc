#include "scheduler/policy/hosts/gpu_choice.h"

#include <algorithm>

#include "model/types/gpu_devices.h"
#include "model/types/gpu_fractions.h"

namespace xce::sched {
namespace {

constexpr char kAnyGpu[] = "gpu";
constexpr size_t kMostMixesPerHost = 256;

uint64_t sum_from(const CardCounts& counts, size_t first) {
  uint64_t sum = 0;
  for (size_t i = first; i < counts.size(); ++i) sum += counts[i].second;
  return sum;
}

// Completes `mix` in every way, with `gpus` cards of the host's types from `first` on.
void add_mixes(const CardCounts& host, size_t first, uint64_t gpus, const CardCounts& mix,
               std::vector<CardCounts>* all) {
  if (gpus == 0 && mix.size() > 1) all->push_back(mix);
  if (gpus == 0 || gpus > sum_from(host, first)) return;
  const auto& [type, cards] = host[first];
  for (uint32_t count = 0; count <= cards && count <= gpus && all->size() < kMostMixesPerHost;
       ++count) {
    CardCounts longer = mix;
    if (count != 0) longer.emplace_back(type, count);
    add_mixes(host, first + 1, gpus - count, longer, all);
  }
}

}  // namespace

bool GpuChoice::suits(uint64_t gpus) const { return mix.empty() || sum_from(mix, 0) == gpus; }

void GpuChoice::apply_to(std::vector<Gres>* gres) const {
  if (mix.empty()) {
    for (Gres& each : *gres) {
      if (each.name == kAnyGpu) each.name = type;
    }
    return;
  }
  // In a need, the entry for any GPU also counts those of the types beside it.
  for (const auto& [name, count] : mix) gres->push_back({name, count});
  std::sort(gres->begin(), gres->end(),
            [](const Gres& a, const Gres& b) { return a.name < b.name; });
}

void GpuChoices::add_host(const std::vector<Gres>& total) {
  CardCounts cards;
  for (const Gres& gres : total) {
    if (!is_gpu(gres.name) || gres.name == kAnyGpu) continue;
    cards.emplace_back(gres.name, gres.count);
    types_.insert({gres.name, {}});
  }
  std::sort(cards.begin(), cards.end());
  hosts_.insert(std::move(cards));
}

const GpuChoice* GpuChoices::giving(const std::vector<Gres>& resources) const {
  GpuChoice choice;
  for (const Gres& gres : resources) {
    if (gres.name == kAnyGpu) return nullptr;
    if (is_gpu(gres.name)) choice.mix.emplace_back(gres.name, gres.count);
  }
  if (choice.mix.empty()) return nullptr;
  if (choice.mix.size() == 1) choice = {choice.mix[0].first, {}};
  return keep(std::move(choice));
}

std::vector<const GpuChoice*> GpuChoices::of(uint64_t gpus) const {
  std::set<CardCounts> mixes;
  for (const CardCounts& host : hosts_) {
    std::vector<CardCounts> own;
    add_mixes(host, 0, gpus, {}, &own);
    mixes.insert(own.begin(), own.end());
  }
  std::vector<const GpuChoice*> all;
  all.reserve(types_.size() + mixes.size());
  for (const GpuChoice& type : types_) all.push_back(&type);
  for (const CardCounts& mix : mixes) all.push_back(keep({"", mix}));
  return all;
}

}  // namespace xce::sched
