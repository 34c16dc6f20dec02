// Finds the devices that jobs can use now: the drivers' cards, with those in MIG mode replaced by
// their instances. It remembers its last result, because nvidia-smi is slow. Not thread-safe.
#ifndef XCE_WORKER_AGENT_GPU_SCANNER_H_
#define XCE_WORKER_AGENT_GPU_SCANNER_H_

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "worker/agent/nvidia_smi.h"
#include "worker/shepherd/gpus.h"

namespace xce::worker {

class GpuScanner {
 public:
  // On a host without MIG instances or problems, one in this many scans runs nvidia-smi.
  static constexpr int kScansPerQuery = 6;

  // `root` is prepended to /proc, /sys and /dev.
  GpuScanner(std::string root, NvidiaSmi nvidia_smi)
      : root_(std::move(root)), nvidia_smi_(std::move(nvidia_smi)) {}

  std::vector<Gpu> scan();

 private:
  struct Card {
    Gpu gpu;
    std::vector<std::string> instances;  // see list_mig_instances()
    std::vector<Gpu> usable;
  };

  bool read_driver(const std::vector<Gpu>& gpus);
  void query(bool changed);

  const std::string root_;
  const NvidiaSmi nvidia_smi_;
  std::map<std::string, Card> cards_;  // NVIDIA's, by PCI address
  std::string summary_;                // nvidia-smi's last list of devices and MIG modes
  std::set<std::string> problems_;     // that have been logged
  bool incomplete_ = false;            // nvidia-smi did not describe every card
  int scans_since_query_ = 0;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_AGENT_GPU_SCANNER_H_
