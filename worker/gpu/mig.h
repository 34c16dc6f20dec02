// Finds the MIG (Multi-Instance GPU) instances of NVIDIA cards. Their profiles and UUIDs come from
// nvidia-smi, and their device files from the driver's /proc entries. Thread-safe.
#ifndef XCE_WORKER_GPU_MIG_H_
#define XCE_WORKER_GPU_MIG_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "worker/gpu/gpus.h"
#include "worker/gpu/nvidia_smi.h"

namespace xce::worker {

// The driver's directories for the card's compute instances. It runs no program, so it can be
// polled to notice changes. `root` is prepended to /proc.
std::vector<std::string> list_mig_instances(const Gpu& card, const std::string& root);

// The card's instances if it is in MIG mode, and otherwise the card, with UUIDs. `listing` is the
// output of `nvidia-smi -L`. Unavailable if nvidia-smi fails or disagrees with the driver.
absl::StatusOr<std::vector<Gpu>> usable_devices(Gpu card, const std::string& listing,
                                                const NvidiaSmi& nvidia_smi,
                                                const std::string& root);

}  // namespace xce::worker

#endif  // XCE_WORKER_GPU_MIG_H_
