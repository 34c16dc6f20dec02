// Describes a host's devices for the controllers. These functions do no I/O.
#ifndef XCE_WORKER_GPU_GPU_HARDWARE_H_
#define XCE_WORKER_GPU_GPU_HARDWARE_H_

#include <string>
#include <vector>

#include "model/types/host.h"
#include "worker/gpu/gpus.h"
#include "worker/gpu/host_layout.h"

namespace xce::worker {

// The GPUs of a numbered list, except those that were replaced. They have no faults yet. `offered`:
// the host's resources.
std::vector<GpuDevice> describe_gpus(const std::vector<Gpu>& gpus, const std::vector<Gres>& offered,
                                     const HostLayout& layout);

// Cuts the lists to the bounds that the controllers accept (model/types/gpu_devices.h). Returns
// whether anything was left out.
bool cut_to_bounds(Hardware* hardware);

bool is_same_hardware(const Hardware& a, const Hardware& b);

}  // namespace xce::worker

#endif  // XCE_WORKER_GPU_GPU_HARDWARE_H_
