#include "model/types/gpu_devices.h"

#include <algorithm>
#include <utility>

#include "model/types/gpu_fractions.h"

namespace xce {
namespace {

bool has_fault(const GpuDevice* gpu) { return gpu != nullptr && !gpu->fault.empty(); }

// Returns how many GPUs were taken out.
uint32_t withdraw_from(const Hardware& hardware, Gres* gres) {
  uint32_t faulty = 0;
  for (const GpuDevice& gpu : hardware.gpus) {
    if (why_out_of_service(gpu).empty()) continue;
    if (gres->indices.empty() && gpu.number < gres->count && gres->count <= kMaxHostGpus) {
      for (uint32_t i = 0; i < gres->count; ++i) gres->indices.push_back(i);
    }
    const auto index = std::find(gres->indices.begin(), gres->indices.end(), gpu.number);
    if (index == gres->indices.end()) continue;
    gres->indices.erase(index);
    --gres->count;
    ++faulty;
  }
  return faulty;
}

}  // namespace

const GpuDevice* gpu_numbered(const Hardware& hardware, uint32_t number) {
  const auto gpu = std::find_if(hardware.gpus.begin(), hardware.gpus.end(),
                                [number](const GpuDevice& each) { return each.number == number; });
  return gpu == hardware.gpus.end() ? nullptr : &*gpu;
}

bool is_same_gpu(const DeviceId& id, const GpuDevice& gpu) {
  if (!id.uuid.empty() && !gpu.uuid.empty()) return id.uuid == gpu.uuid;
  return id.pci_address.empty() || gpu.pci_address.empty() || id.pci_address == gpu.pci_address;
}

DeviceId device_at(const Gres& gres, size_t position) {
  return position < gres.devices.size() ? gres.devices[position] : DeviceId();
}

bool has_unique_gpu_numbers(const std::vector<Gres>& of_host) {
  const auto is_gpus = [](const Gres& gres) { return is_gpu(gres.name) && gres.count != 0; };
  if (std::count_if(of_host.begin(), of_host.end(), is_gpus) < 2) return true;
  std::vector<uint32_t> numbers;
  for (const Gres& gres : of_host) {
    if (!is_gpus(gres)) continue;
    if (gres.indices.empty()) return false;
    numbers.insert(numbers.end(), gres.indices.begin(), gres.indices.end());
  }
  std::sort(numbers.begin(), numbers.end());
  return std::adjacent_find(numbers.begin(), numbers.end()) == numbers.end();
}

const GpuDevice* faulty_gpu_in(const Alloc& alloc, const Hardware& hardware) {
  for (const Gres& gres : alloc.gres) {
    if (!is_gpu(gres.name)) continue;
    for (size_t i = 0; i < gres.indices.size(); ++i) {
      const GpuDevice* const gpu = gpu_numbered(hardware, gres.indices[i]);
      if (has_fault(gpu) && is_same_gpu(device_at(gres, i), *gpu)) return gpu;
    }
  }
  return nullptr;
}

bool has_known_gpus(const Allocation& allocs) {
  return std::any_of(allocs.begin(), allocs.end(), [](const Alloc& alloc) {
    return std::any_of(alloc.gres.begin(), alloc.gres.end(),
                       [](const Gres& gres) { return !gres.devices.empty(); });
  });
}

void withdraw_faulty_gpus(const Hardware& hardware, std::vector<Gres>* offered) {
  const uint32_t shards_each = shards_per_gpu(*offered);
  uint32_t faulty = 0, healthy = 0;
  for (Gres& gres : *offered) {
    if (!is_gpu(gres.name)) continue;
    faulty += withdraw_from(hardware, &gres);
    healthy += gres.count;
  }
  if (faulty == 0) return;
  std::vector<Gres> left;
  for (Gres& gres : *offered) {
    if (gres.name == kShard && shards_each != 0) gres = Gres{gres.name, healthy * shards_each};
    if (gres.count != 0) left.push_back(std::move(gres));
  }
  *offered = std::move(left);
}

std::string gpu_label(uint32_t number, const DeviceId& id) {
  std::string identity = id.uuid;
  if (!id.pci_address.empty()) identity += (identity.empty() ? "at " : " at ") + id.pci_address;
  return "GPU " + std::to_string(number) + (identity.empty() ? "" : " (" + identity + ")");
}

}  // namespace xce
