#include "controller/state/operations/jobs/attempts/gpu_identities.h"

#include <cstddef>
#include <cstdint>
#include <vector>

#include "model/types/gpu_devices.h"
#include "model/types/gpu_fractions.h"
#include "model/types/size.h"

namespace xce::state {
namespace {

// Empty unless the host has an identity for each of them.
std::vector<DeviceId> identities_of(const Gres& gres, const Hardware& hardware) {
  std::vector<DeviceId> ids;
  if (!is_gpu(gres.name)) return ids;
  for (const uint32_t number : gres.indices) {
    const GpuDevice* const gpu = gpu_numbered(hardware, number);
    if (gpu == nullptr || (gpu->uuid.empty() && gpu->pci_address.empty())) return {};
    ids.push_back({gpu->uuid, gpu->pci_address});
  }
  return ids;
}

}  // namespace

void identify_gpus(const Tables& tables, const Job& job, std::vector<Alloc>* allocs) {
  bool any = false;
  for (Alloc& alloc : *allocs) {
    for (Gres& gres : alloc.gres) {
      gres.devices = identities_of(gres, tables.hosts.find(alloc.host)->attrs.hardware);
      any = any || !gres.devices.empty();
    }
  }
  // Reasons are left out, because their wording differs between releases.
  constexpr size_t kRoomForTexts = kMaxReasonBytes + 2 * kMaxTextBytes;
  if (!any ||
      encoded_bytes(job.spec, true) + encoded_bytes(*allocs) + kRoomForTexts <= kMaxJobBytes)
    return;
  for (Alloc& alloc : *allocs)
    for (Gres& gres : alloc.gres) gres.devices.clear();
}

}  // namespace xce::state
