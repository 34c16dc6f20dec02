#include "worker/gpu/host_layout.h"

#include <hwloc.h>

#include <array>
#include <cstdio>
#include <cstring>
#include <memory>
#include <utility>

#include "worker/gpu/gpu_evidence.h"

namespace xce::worker {
namespace {

constexpr size_t kEthernetAddressChars = 17;  // "0c:42:a1:00:00:01"

std::string pci_address_of(hwloc_obj_t device) {
  const auto& pci = device->attr->pcidev;
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%04x:%02x:%02x.%x", unsigned{pci.domain}, pci.bus,
                pci.dev, pci.func);
  return text.data();
}

// hwloc attaches a device of unknown locality to the whole machine.
int32_t numa_node_of(hwloc_topology_t topology, hwloc_obj_t device) {
  const hwloc_obj* const near = hwloc_get_non_io_ancestor_obj(topology, device);
  if (near->parent == nullptr && hwloc_bitmap_weight(near->nodeset) != 1) return kUnknownNumaNode;
  return hwloc_bitmap_first(near->nodeset);
}

// Names the card after its RDMA device, or else its first interface. Returns whether it has RDMA.
bool name_network_card(hwloc_obj_t device, NetworkCard* card) {
  bool has_rdma = false, is_ethernet = false;
  for (hwloc_obj_t part = device->io_first_child; part != nullptr; part = part->next_sibling) {
    if (part->type != HWLOC_OBJ_OS_DEVICE || part->name == nullptr) continue;
    if (part->attr->osdev.type == HWLOC_OBJ_OSDEV_OPENFABRICS && !std::exchange(has_rdma, true))
      card->name = part->name;
    if (part->attr->osdev.type != HWLOC_OBJ_OSDEV_NETWORK) continue;
    if (card->name.empty()) card->name = part->name;
    const char* const address = hwloc_obj_get_info_by_name(part, "Address");
    is_ethernet = address == nullptr || std::strlen(address) == kEthernetAddressChars;
  }
  card->kind = is_ethernet ? "ethernet" : "infiniband";
  return has_rdma;
}

}  // namespace

HostLayout read_host_layout() {
  hwloc_topology_t topology = nullptr;
  if (hwloc_topology_init(&topology) != 0) return {};
  const std::unique_ptr<hwloc_topology, void (*)(hwloc_topology_t)> owner(topology,
                                                                          hwloc_topology_destroy);
  // These would open the GPUs or an X display, or rebind this thread.
  for (const char* component : {"cuda", "nvml", "rsmi", "opencl", "levelzero", "gl", "pci", "x86"})
    hwloc_topology_set_components(topology, HWLOC_TOPOLOGY_COMPONENTS_FLAG_BLACKLIST, component);
  hwloc_topology_set_flags(topology, HWLOC_TOPOLOGY_FLAG_INCLUDE_DISALLOWED);
  hwloc_topology_set_cache_types_filter(topology, HWLOC_TYPE_FILTER_KEEP_NONE);
  hwloc_topology_set_io_types_filter(topology, HWLOC_TYPE_FILTER_KEEP_IMPORTANT);
  if (hwloc_topology_load(topology) != 0) return {};

  HostLayout layout;
  std::map<std::pair<bool, std::string>, NetworkCard> cards;
  for (hwloc_obj_t device = hwloc_get_next_pcidev(topology, nullptr); device != nullptr;
       device = hwloc_get_next_pcidev(topology, device)) {
    NetworkCard card{"", "", pci_address_of(device), numa_node_of(topology, device)};
    layout.numa_nodes.emplace(card_address(card.pci_address), card.numa_node);
    const bool has_rdma = name_network_card(device, &card);
    if (!card.name.empty()) cards[{!has_rdma, card.pci_address}] = card;
  }
  for (auto& [order, card] : cards) layout.network_cards.push_back(std::move(card));
  return layout;
}

}  // namespace xce::worker
