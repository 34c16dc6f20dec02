// Reads how busy the host's GPUs are: from nvidia-smi, or from the files of AMD's driver.
// Thread-safe.
#ifndef XCE_WORKER_GPU_GPU_LOADS_H_
#define XCE_WORKER_GPU_GPU_LOADS_H_

#include <string>
#include <vector>

#include "worker/gpu/gpus.h"
#include "worker/gpu/nvidia_smi.h"
#include "worker/lifecycle/gpu_meter.h"

namespace xce::worker {

// One load for each of `gpus`. It is unknown for a MIG instance or a partition, because the
// drivers measure only whole cards. `root` is prepended to /sys.
std::vector<GpuLoad> read_gpu_loads(const std::vector<Gpu>& gpus, const NvidiaSmi& nvidia_smi,
                                    const std::string& root = "");

}  // namespace xce::worker

#endif  // XCE_WORKER_GPU_GPU_LOADS_H_
