#include "worker/gpu/gpu_hardware.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "model/types/gpu_devices.h"
#include "model/types/gpu_fractions.h"
#include "worker/gpu/gpu_evidence.h"

namespace xce::worker {
namespace {

constexpr size_t kMaxLinkedGpus = 64;  // with more, the peers make a host's record too large

std::string resource_with(uint32_t number, const std::vector<Gres>& offered) {
  for (const Gres& gres : offered) {
    const bool has = gres.indices.empty()
                         ? number < gres.count
                         : std::count(gres.indices.begin(), gres.indices.end(), number) != 0;
    if (has && is_gpu(gres.name)) return gres.name;
  }
  return "";
}

bool is_listed_gpu(const Gpu& gpu) { return gpu.state != Gpu::State::kReplaced; }

// MIG instances cannot use NVLink.
std::vector<uint32_t> peer_numbers(const Gpu& gpu, const std::vector<Gpu>& gpus) {
  std::vector<uint32_t> numbers;
  for (uint32_t i = 0; i < gpus.size() && !gpu.is_mig_instance(); ++i) {
    const Gpu& other = gpus[i];
    if (&other != &gpu && is_listed_gpu(other) && !other.is_mig_instance() &&
        std::count(gpu.peers.begin(), gpu.peers.end(), other.bus) != 0)
      numbers.push_back(i);
  }
  return numbers;
}

}  // namespace

std::vector<GpuDevice> describe_gpus(const std::vector<Gpu>& gpus, const std::vector<Gres>& offered,
                                     const HostLayout& layout) {
  std::vector<GpuDevice> devices;
  std::set<std::string> uuids;
  for (uint32_t number = 0; number < gpus.size(); ++number) {
    const Gpu& gpu = gpus[number];
    if (!is_listed_gpu(gpu)) continue;
    GpuDevice& device = devices.emplace_back();
    device.number = number;
    device.resource = device_text(resource_with(number, offered));
    if (uuids.insert(device_text(gpu.uuid)).second) device.uuid = device_text(gpu.uuid);
    device.pci_address = device_text(gpu.bus);
    device.model = device_text(gpu.model);
    device.memory_mb = gpu.memory_mb;
    const auto node = layout.numa_nodes.find(card_address(gpu.bus));
    if (node != layout.numa_nodes.end()) device.numa_node = node->second;
    device.peers = peer_numbers(gpu, gpus);
  }
  return devices;
}

bool cut_to_bounds(Hardware* hardware) {
  bool cut = hardware->gpus.size() > kMaxHostGpus;
  if (cut) hardware->gpus.resize(kMaxHostGpus);
  if (hardware->network_cards.size() > kMaxNetworkCards) {
    hardware->network_cards.resize(kMaxNetworkCards);
    cut = true;
  }
  if (hardware->gpus.size() <= kMaxLinkedGpus) return cut;
  for (GpuDevice& gpu : hardware->gpus) {
    cut = cut || !gpu.peers.empty();
    gpu.peers.clear();
  }
  return cut;
}

bool is_same_hardware(const Hardware& a, const Hardware& b) {
#define XCE_AND_SAME(member, Name) &&x.member == y.member
  const auto same_gpu = [](const GpuDevice& x, const GpuDevice& y) {
    return true XCE_GPU_DEVICE_FIELDS(XCE_AND_SAME);
  };
  const auto same_card = [](const NetworkCard& x, const NetworkCard& y) {
    return true XCE_NETWORK_CARD_FIELDS(XCE_AND_SAME);
  };
#undef XCE_AND_SAME
  return std::tie(a.architecture, a.nvlink_domain, a.imex_channels) ==
             std::tie(b.architecture, b.nvlink_domain, b.imex_channels) &&
         std::equal(a.gpus.begin(), a.gpus.end(), b.gpus.begin(), b.gpus.end(), same_gpu) &&
         std::equal(a.network_cards.begin(), a.network_cards.end(), b.network_cards.begin(),
                    b.network_cards.end(), same_card);
}

}  // namespace xce::worker
