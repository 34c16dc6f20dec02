// Finds the devices that jobs can use now: the drivers' cards, with those in MIG mode replaced by
// their instances. It remembers its last result, because nvidia-smi is slow. Not thread-safe.
#ifndef XCE_WORKER_GPU_GPU_SCANNER_H_
#define XCE_WORKER_GPU_GPU_SCANNER_H_

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "worker/gpu/gpus.h"
#include "worker/gpu/host_layout.h"
#include "worker/gpu/nvidia_smi.h"

namespace xce::worker {

inline constexpr char kLeftDriver[] = "the driver no longer lists it";

class GpuScanner {
 public:
  // On a host without MIG instances or problems, one in this many scans runs nvidia-smi.
  static constexpr int kScansPerQuery = 6;
  // While the cards stay the same, one in this many scans runs hwloc.
  static constexpr int kScansPerLayout = 60;

  // `root` is prepended to /proc, /sys and /dev.
  GpuScanner(std::string root, NvidiaSmi nvidia_smi)
      : root_(std::move(root)), nvidia_smi_(std::move(nvidia_smi)) {}

  // Returns nothing while the driver does not respond.
  std::optional<std::vector<Gpu>> scan();

  // These three describe the last scan.
  const HostLayout& layout() const { return layout_; }
  const std::string& nvlink_domain() const { return nvlink_domain_; }
  // Why a known GPU is certainly gone, or "". A failure of nvidia-smi is no such evidence.
  std::string evidence_of_loss(const Gpu& gpu) const;

 private:
  struct Card {
    Gpu gpu;
    std::vector<std::string> instances;  // see list_mig_instances()
    std::vector<Gpu> usable;
    std::vector<std::string> peers = {};  // PCI addresses
  };

  std::optional<std::vector<Gpu>> find_cards();
  void read_layout();
  bool read_driver(const std::vector<Gpu>& gpus);
  void query(bool changed);
  void query_links();

  const std::string root_;
  const NvidiaSmi nvidia_smi_;
  std::map<std::string, Card> cards_;  // NVIDIA's, by PCI address
  std::string summary_;                // nvidia-smi's last list of devices and MIG modes
  std::set<std::string> problems_;     // that have been logged
  bool incomplete_ = false;            // nvidia-smi did not describe every card
  int scans_since_query_ = 0;
  std::string listing_;  // nvidia-smi's last list of devices, since the cards last changed
  std::string nvlink_domain_;
  std::set<std::string> found_;  // the PCI address and device file of each card
  HostLayout layout_;
  int scans_until_layout_ = 0;
  // Whether a thread still reads the driver's files, or runs hwloc. Such a thread may never end.
  const std::shared_ptr<std::atomic<bool>> finding_ = std::make_shared<std::atomic<bool>>();
  const std::shared_ptr<std::atomic<bool>> reading_layout_ = std::make_shared<std::atomic<bool>>();
  bool driver_hangs_ = false;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_GPU_GPU_SCANNER_H_
