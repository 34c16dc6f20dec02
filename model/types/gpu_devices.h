// Relates the GPUs that a host reports (hardware.h) to those that it offers and that jobs hold.
// Controllers and workers apply the same rules. PURE.
#ifndef XCE_MODEL_TYPES_GPU_DEVICES_H_
#define XCE_MODEL_TYPES_GPU_DEVICES_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "model/types/allocation.h"
#include "model/types/hardware.h"

namespace xce {

// Bounds on a host's Hardware.
inline constexpr size_t kMaxHostGpus = 128;
inline constexpr size_t kMaxNetworkCards = 64;
inline constexpr size_t kMaxDeviceTextBytes = 160;

// Null if the host has no GPU with this number.
const GpuDevice* gpu_numbered(const Hardware& hardware, uint32_t number);

// Compares the UUIDs, or the PCI addresses if a UUID is unknown. True if neither can be compared.
bool is_same_gpu(const DeviceId& id, const GpuDevice& gpu);

// The identity of the device gres.indices[position], or an empty one.
DeviceId device_at(const Gres& gres, size_t position);

// Why the GPU gets no new jobs: its fault, or else its warning. Empty if it is in service.
inline const std::string& why_out_of_service(const GpuDevice& gpu) {
  return gpu.fault.empty() ? gpu.warning : gpu.fault;
}

// Whether each GPU in a host's resources has a number of its own, whatever its type. If not, the
// worker numbers each type from 0, and a number does not identify a card.
bool has_unique_gpu_numbers(const std::vector<Gres>& of_host);

// The first GPU of an allocation that has a fault, or null.
const GpuDevice* faulty_gpu_in(const Alloc& alloc, const Hardware& hardware);

// Whether any of these allocations has GPUs with identities.
bool has_known_gpus(const Allocation& allocs);

// Takes the GPUs that are out of service, and their shards, out of a host's resources.
void withdraw_faulty_gpus(const Hardware& hardware, std::vector<Gres>* offered);

// "GPU 3 (GPU-d8594bd4-... at 0000:41:00.0)", without the parts that are unknown.
std::string gpu_label(uint32_t number, const DeviceId& id);
inline std::string gpu_label(const GpuDevice& gpu) {
  return gpu_label(gpu.number, {gpu.uuid, gpu.pci_address});
}

}  // namespace xce

#endif  // XCE_MODEL_TYPES_GPU_DEVICES_H_
