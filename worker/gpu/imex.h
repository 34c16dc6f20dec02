// NVIDIA's IMEX channels, the devices through which GPUs on different hosts share memory. Processes
// that can open the same channel can import each other's memory, and the driver uses the lowest
// channel that a process can open. Standard library only. Thread-safe.
#ifndef XCE_WORKER_GPU_IMEX_H_
#define XCE_WORKER_GPU_IMEX_H_

#include <cstdint>
#include <string>
#include <vector>

#include "worker/lifecycle/job_records.h"

namespace xce::worker {

inline constexpr char kImexDir[] = "/dev/nvidia-caps-imex-channels";
inline constexpr char kImexVariable[] = "XCE_IMEX_CHANNEL";

struct ImexDriver {
  uint32_t major = 0;     // of the devices, whose minor number is the channel
  uint32_t channels = 0;  // 0: the host has none
};
// `root` is prepended to /proc.
ImexDriver find_imex_driver(const std::string& root = "");

// The channel of the job or step on this host; 0: none.
uint32_t imex_channel_of(const ShepherdSpec& spec);
std::string imex_device(uint32_t channel, const std::string& dir = kImexDir);

// Rules for CgroupLimits::closed_devices that close all channels but the job's own.
std::vector<std::string> rules_against_imex_channels(const ShepherdSpec& spec);

}  // namespace xce::worker

#endif  // XCE_WORKER_GPU_IMEX_H_
