#include "worker/gpu/gpu_loads.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "worker/common/process_tree.h"

namespace xce::worker {
namespace {

constexpr char kQuery[] =
    "--query-gpu=pci.bus_id,utilization.gpu,memory.used --format=csv,noheader,nounits";

// Either text may be something else than a number, such as "[N/A]".
GpuLoad load_of(const std::string& percent, const std::string& memory, uint64_t units_per_mb) {
  int busy = 0;
  uint64_t used = 0;
  if (!absl::SimpleAtoi(percent, &busy) || busy < 0 || busy > 100) return {};
  return {busy, absl::SimpleAtoi(memory, &used) ? used / units_per_mb : 0};
}

bool is_nvidia_card(const Gpu& gpu) {
  return gpu.present() && !gpu.amd && !gpu.bus.empty() && !gpu.is_mig_instance();
}

// Partitions differ only in the function of their PCI address.
bool is_amd_card(const Gpu& gpu, const std::vector<Gpu>& all) {
  const std::string card = gpu.bus.substr(0, gpu.bus.find('.'));
  const auto is_sibling = [&](const Gpu& other) {
    return &other != &gpu && other.present() && !card.empty() && absl::StartsWith(other.bus, card);
  };
  return gpu.present() && gpu.amd && std::none_of(all.begin(), all.end(), is_sibling);
}

GpuLoad read_amd_load(const Gpu& gpu, const std::string& root) {
  const std::string& node = gpu.devices.front();  // "dri/renderD128"
  const std::string dir =
      absl::StrCat(root, "/sys/class/drm/", node.substr(node.find('/') + 1), "/device/");
  return load_of(read_small_file(dir + "gpu_busy_percent"),
                 read_small_file(dir + "mem_info_vram_used"), uint64_t{1} << 20);
}

}  // namespace

std::vector<GpuLoad> read_gpu_loads(const std::vector<Gpu>& gpus, const NvidiaSmi& nvidia_smi,
                                    const std::string& root) {
  std::vector<GpuLoad> loads(gpus.size());
  for (size_t i = 0; i < gpus.size(); ++i)
    if (is_amd_card(gpus[i], gpus)) loads[i] = read_amd_load(gpus[i], root);
  if (std::none_of(gpus.begin(), gpus.end(), is_nvidia_card)) return loads;
  const std::string output = nvidia_smi(kQuery);
  for (const auto line : absl::StrSplit(output, '\n')) {
    const std::vector<std::string> fields = absl::StrSplit(line, ',');
    if (fields.size() != 3) continue;
    // nvidia-smi prints more leading zeros than the kernel.
    for (size_t i = 0; i < gpus.size(); ++i)
      if (is_nvidia_card(gpus[i]) && absl::EndsWithIgnoreCase(fields[0], gpus[i].bus))
        loads[i] = load_of(fields[1], fields[2], 1);
  }
  return loads;
}

}  // namespace xce::worker
