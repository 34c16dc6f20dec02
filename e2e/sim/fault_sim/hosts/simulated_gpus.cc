#include "e2e/sim/fault_sim/hosts/simulated_gpus.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "model/types/gpu_devices.h"
#include "model/types/gpu_fractions.h"
#include "worker/gpu/gpu_obstacle.h"

namespace xce::sim {

SimulatedGpus::SimulatedGpus(const HostAttrs& host) : hardware_(host.hardware) {
  for (const Gres& gres : host.gres) {
    for (uint32_t i = 0; i < gres.count && is_gpu(gres.name); ++i) {
      GpuDevice gpu;
      gpu.number = static_cast<uint32_t>(hardware_.gpus.size());
      gpu.resource = gres.name;
      gpu.uuid = absl::StrCat("GPU-", host.name, "-", gpu.number);
      hardware_.gpus.push_back(std::move(gpu));
    }
  }
}

void SimulatedGpus::renumber() {
  std::reverse(hardware_.gpus.begin(), hardware_.gpus.end());
  uint32_t number = 0;
  for (GpuDevice& gpu : hardware_.gpus) gpu.number = number++;
}

void SimulatedGpus::rename(const std::vector<Gres>& resources) {
  for (const Gres& gres : resources)
    for (const uint32_t number : gres.indices) hardware_.gpus.at(number).resource = gres.name;
}

void SimulatedGpus::set_failed(const std::string& uuid, bool failed) {
  for (GpuDevice& gpu : hardware_.gpus)
    if (gpu.uuid == uuid) gpu.fault = failed ? "Xid 48" : "";
  note_change();
}

void SimulatedGpus::set_warned(const std::string& uuid, bool warned) {
  for (GpuDevice& gpu : hardware_.gpus)
    if (gpu.uuid == uuid) gpu.warning = warned ? "Xid 156" : "";
  note_change();
}

void SimulatedGpus::note_change() {
  announced_ = false;
  if (on_change_) on_change_();
}

void SimulatedGpus::announce(HostAttrs* host) {
  host->hardware = hardware_;
  withdraw_faulty_gpus(hardware_, &host->gres);
  announced_ = true;
}

std::optional<CodedText> SimulatedGpus::obstacle_to(const Alloc& alloc, bool is_step) const {
  CodedText obstacle = worker::gpu_obstacle(alloc, hardware_, is_step);
  if (!obstacle.empty() && !announced_) return std::nullopt;
  return obstacle;
}

void SimulatedGpus::worker_started(std::function<void()> on_change) {
  announced_ = false;
  on_change_ = std::move(on_change);
}

}  // namespace xce::sim
