// The host's devices. GPUs have numbers (gpu_numbers.h), which are saved for the next worker
// process. A driver may load, a card may fail and MIG instances may change at any time.
//
// One thread scans the drivers, which can take long. Another looks for faults four times per
// second, and never calls a driver.
#ifndef XCE_WORKER_GPU_GPU_INVENTORY_H_
#define XCE_WORKER_GPU_GPU_INVENTORY_H_

#include <functional>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "model/types/host.h"
#include "model/types/host_names.h"
#include "worker/gpu/gpu_evidence.h"
#include "worker/gpu/gpu_scanner.h"
#include "worker/gpu/gpus.h"
#include "worker/gpu/xid_log.h"

namespace xce::worker {

class GpuInventory {
 public:
  struct Options {
    std::string file;  // for the numbers
    std::string boot_id;
    std::vector<Gres> configured;  // the `gres` setting
    std::string root = {};         // prepended to /proc, /sys and /dev
    NvidiaSmi nvidia_smi = real_nvidia_smi(/*limit_s=*/20);
    std::string kernel_log = {}, faults_dir = {};  // see XidLog
    HostNames devices = {};                        // the `gpu_devices` setting
  };
  // Returns the jobs and steps that run on this host.
  using Running = std::function<std::vector<ShepherdSpec>()>;

  // No GPU is offered before the first refresh().
  explicit GpuInventory(Options options);
  ~GpuInventory() { stop(); }

  // By number, including those that are gone. Thread-safe, like the next five.
  std::vector<Gpu> gpus() const;
  // The devices and their faults, as they are now.
  Hardware hardware() const;
  // Sets the host's generic resources and hardware, which the caller must send to the controllers.
  void announce(HostAttrs* host);
  // Why nothing can start in this allocation; empty if it can. nullopt: ask again later. An obstacle
  // counts only once it has been announced, or the job would be sent back to the same GPU.
  std::optional<CodedText> obstacle_to(const Alloc& alloc, bool is_step);
  // Replaces the health check's earlier findings.
  void set_findings(CardFaults findings);
  // Describes evidence against a card that is none of the host's known GPUs, or returns "". Such
  // evidence may be about any of them, so the host must get no jobs.
  std::string unmatched_evidence() const;

  // Scans the host and returns whether the last announcement has become wrong. Not to be called
  // while the threads below run.
  bool refresh(const Running& running);

  // Starts the threads, which call `on_change` when the last announcement has become wrong. Waits up
  // to five seconds for the first scan.
  void start(Running running, std::function<void()> on_change);
  void stop();

 private:
  void scan(const Running& running);
  void look_for_faults();
  void save(const std::vector<Gpu>& gpus);
  void compose() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool take_change();
  bool wait_for_next_scan();
  bool wait_for_next_look();
  bool has_news() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return changed_ || stopping_; }
  bool has_nvidia_or_news() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const Options options_;
  GpuScanner scanner_;
  std::string saved_;  // the file's content
  const bool has_hardware_;
  XidLog xid_log_;

  mutable absl::Mutex mutex_;
  // From the last scan.
  std::vector<Gpu> gpus_ ABSL_GUARDED_BY(mutex_);
  std::vector<Gres> scanned_gres_ ABSL_GUARDED_BY(mutex_);
  Hardware scanned_hardware_ ABSL_GUARDED_BY(mutex_);
  // From the kernel log and the driver's list of cards, and from the health check.
  CardFaults failures_ ABSL_GUARDED_BY(mutex_);
  CardFaults findings_ ABSL_GUARDED_BY(mutex_);
  // The result of all of these.
  std::vector<Gres> offered_ ABSL_GUARDED_BY(mutex_);
  Hardware hardware_ ABSL_GUARDED_BY(mutex_);
  bool announced_ ABSL_GUARDED_BY(mutex_) = false;  // that result, as it is now
  bool changed_ ABSL_GUARDED_BY(mutex_) = false;    // since then, and nobody has been notified
  bool looked_ ABSL_GUARDED_BY(mutex_) = false;
  bool scanned_ ABSL_GUARDED_BY(mutex_) = false;
  bool wake_ ABSL_GUARDED_BY(mutex_) = false;
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
  std::thread scan_thread_, fault_thread_;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_GPU_GPU_INVENTORY_H_
