// The host's GPUs by number (gpu_numbers.h), kept current and saved for the next worker process. A
// driver may load, a card may fail and MIG instances may change at any time.
#ifndef XCE_WORKER_AGENT_GPU_INVENTORY_H_
#define XCE_WORKER_AGENT_GPU_INVENTORY_H_

#include <functional>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "libxce/model/host.h"
#include "worker/agent/gpu_scanner.h"
#include "worker/shepherd/gpus.h"

namespace xce::worker {

class GpuInventory {
 public:
  struct Options {
    std::string file;  // for the numbers
    std::string boot_id;
    std::vector<Gres> configured;  // the `gres` setting
    std::string root = {};         // prepended to /proc, /sys and /dev
    NvidiaSmi nvidia_smi = real_nvidia_smi(/*limit_s=*/20);
  };
  // Returns the jobs and steps that run on this host.
  using Running = std::function<std::vector<ShepherdSpec>()>;

  // No GPU is offered before the first refresh().
  explicit GpuInventory(Options options);
  ~GpuInventory() { stop(); }

  // By number, including those that are gone. Thread-safe, like the next two.
  std::vector<Gpu> gpus() const;
  // The host's generic resources, which the caller must send to the controllers.
  std::vector<Gres> announce();
  // Why a job cannot start on these GPUs, or "". nullopt: ask again later. A GPU counts as gone only
  // once that has been announced, or the job would be sent back to it.
  std::optional<std::string> obstacle_to(const std::vector<uint32_t>& numbers);

  // Scans the host and returns whether the last announcement has become wrong. Not to be called while the
  // thread below runs.
  bool refresh(const Running& running);

  // Starts a thread that calls refresh() every ten seconds, and `on_change` when it returns true.
  // Waits up to five seconds for the first scan.
  void start(Running running, std::function<void()> on_change);
  void stop();

 private:
  void save(const std::vector<Gpu>& gpus);
  bool wait_for_next_scan();

  const Options options_;
  GpuScanner scanner_;
  std::string saved_;  // the file's content
  const bool has_hardware_;

  mutable absl::Mutex mutex_;
  std::vector<Gpu> gpus_ ABSL_GUARDED_BY(mutex_);
  std::vector<Gres> offered_ ABSL_GUARDED_BY(mutex_);
  bool announced_ ABSL_GUARDED_BY(mutex_) = false;  // offered_, as it is now
  bool scanned_ ABSL_GUARDED_BY(mutex_) = false;
  bool wake_ ABSL_GUARDED_BY(mutex_) = false;
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_AGENT_GPU_INVENTORY_H_
