#include "worker/gpu/nvidia_smi.h"

#include <algorithm>
#include <chrono>
#include <sstream>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "absl/synchronization/mutex.h"
#include "common/base/site_program.h"

namespace xce::worker {
namespace {

// GKE mounts the driver at /usr/local/nvidia.
constexpr char kScript[] = R"sh(command -v nvidia-smi >/dev/null ||
  export PATH=/usr/local/nvidia/bin LD_LIBRARY_PATH=/usr/local/nvidia/lib64
set -f; exec nvidia-smi $ARGUMENTS 2>&1
)sh";

class SmiRunner {
 public:
  std::string run(const std::string& arguments, int limit_s) {
    std::string output = "nvidia-smi does not respond";
    if (!take_turn(limit_s)) return output;
    // A command is refused while its last run is stuck, so the one that was killed goes first.
    if (!killed_.empty() && killed_ != arguments && execute(killed_, limit_s).exit_code >= 0)
      killed_.clear();
    if (killed_.empty() || killed_ == arguments) {
      ProgramEnd end = execute(arguments, limit_s);
      killed_ = end.exit_code < 0 ? arguments : "";
      if (killed_.empty()) output = std::move(end.output);
    }
    const absl::MutexLock lock(&mutex_);
    idle_ = true;
    return output;
  }

 private:
  bool take_turn(int limit_s) {
    const absl::MutexLock lock(&mutex_);
    mutex_.AwaitWithTimeout(absl::Condition(&idle_), absl::Seconds(limit_s));
    return std::exchange(idle_, false);
  }

  static ProgramEnd execute(const std::string& arguments, int limit_s) {
    return run_site_filter("/bin/sh", kScript,
                           {"PATH=/usr/local/bin:/usr/bin:/bin", "ARGUMENTS=" + arguments},
                           std::chrono::seconds(limit_s), nullptr);
  }

  absl::Mutex mutex_;
  bool idle_ = true;
  std::string killed_;  // the arguments of the last run, if it did not exit; needs the turn
};

}  // namespace

NvidiaSmi real_nvidia_smi(int limit_s) {
  static SmiRunner runner;
  return [limit_s](const std::string& arguments) { return runner.run(arguments, limit_s); };
}

std::vector<int> read_gpu_percent(const std::vector<Gpu>& gpus, const NvidiaSmi& nvidia_smi) {
  const auto measurable = [](const Gpu& gpu) {
    return gpu.present() && !gpu.amd && !gpu.bus.empty() && !gpu.is_mig_instance();
  };
  std::vector<int> percent(gpus.size(), -1);
  if (std::none_of(gpus.begin(), gpus.end(), measurable)) return percent;
  std::istringstream lines(
      nvidia_smi("--query-gpu=pci.bus_id,utilization.gpu --format=csv,noheader,nounits"));
  for (std::string line; std::getline(lines, line);) {
    const std::vector<std::string> fields = absl::StrSplit(line, ',');
    int value = 0;
    if (fields.size() != 2 || !absl::SimpleAtoi(fields[1], &value)) continue;
    // nvidia-smi prints more leading zeros than the kernel.
    for (size_t i = 0; i < gpus.size(); ++i)
      if (measurable(gpus[i]) && absl::EndsWithIgnoreCase(fields[0], gpus[i].bus))
        percent[i] = value;
  }
  return percent;
}

}  // namespace xce::worker
