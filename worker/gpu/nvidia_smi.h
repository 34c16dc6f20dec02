// Runs nvidia-smi for all parts of the worker. With a hung driver it cannot be killed, so at most
// one exists at a time. Thread-safe.
#ifndef XCE_WORKER_GPU_NVIDIA_SMI_H_
#define XCE_WORKER_GPU_NVIDIA_SMI_H_

#include <functional>
#include <string>
#include <vector>

#include "worker/gpu/gpus.h"

namespace xce::worker {

// Returns the output of nvidia-smi with these space-separated arguments, or its error message.
using NvidiaSmi = std::function<std::string(const std::string& arguments)>;
// The real one, which is killed after `limit_s`.
NvidiaSmi real_nvidia_smi(int limit_s);

// The utilization of each of `gpus`; -1 where it is unknown.
std::vector<int> read_gpu_percent(const std::vector<Gpu>& gpus, const NvidiaSmi& nvidia_smi);

}  // namespace xce::worker

#endif  // XCE_WORKER_GPU_NVIDIA_SMI_H_
