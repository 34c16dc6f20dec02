// The CPUs that are near a job's GPUs.
#ifndef XCE_WORKER_AGENT_GPU_CORES_H_
#define XCE_WORKER_AGENT_GPU_CORES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "model/types/hardware.h"
#include "worker/agent/processors.h"

namespace xce::worker {

// The NUMA node of each of the GPUs with these numbers. Empty if one of them is unknown.
std::vector<int32_t> numa_nodes_of(const std::vector<uint32_t>& gpus, const Hardware& hardware);

// Adds XCE_GPU_CORES, with the CPUs of each of these nodes, unless there are no nodes.
void tell_gpu_cores(const std::vector<int32_t>& nodes, const Processors& processors,
                    std::vector<std::string>* env);

}  // namespace xce::worker

#endif  // XCE_WORKER_AGENT_GPU_CORES_H_
