#include "worker/agent/gpu_inventory.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "libxce/base/new_file.h"
#include "libxce/model/host_choice.h"
#include "worker/agent/gpu_numbers.h"
#include "worker/shepherd/process_tree.h"

namespace xce::worker {
namespace {

std::string gpu_label(size_t number, const Gpu& gpu) {
  return absl::StrCat("GPU ", number, " (", gpu.uuid.empty() ? gpu.devices.front() : gpu.uuid,
                      gpu.bus.empty() ? "" : " at ", gpu.bus, ")");
}

void log_gpu_changes(const std::vector<Gpu>& before, const std::vector<Gpu>& now) {
  for (size_t i = 0; i < now.size(); ++i) {
    const bool was_present = i < before.size() && before[i].present();
    if (now[i].present() && !was_present) spdlog::info("found {}", gpu_label(i, now[i]));
    if (!now[i].present() && was_present)
      spdlog::warn("{} is missing and is no longer offered", gpu_label(i, now[i]));
  }
}

uint64_t gpu_count(const std::vector<Gres>& all) {
  uint64_t count = 0;
  for (const Gres& gres : all)
    if (is_kind_of(gres.name, "gpu")) count += gres.count;
  return count;
}

}  // namespace

GpuInventory::GpuInventory(Options options)
    : options_(std::move(options)),
      scanner_(options_.root, options_.nvidia_smi),
      saved_(read_small_file(options_.file)),
      has_hardware_(has_gpu_hardware(options_.root)),
      gpus_(decode_gpus(saved_, options_.boot_id)),
      offered_(offered_gres(options_.configured, {}, {})) {}

std::vector<Gpu> GpuInventory::gpus() const {
  const absl::MutexLock lock(&mutex_);
  return gpus_;
}

std::vector<Gres> GpuInventory::announce() {
  const absl::MutexLock lock(&mutex_);
  announced_ = true;
  return offered_;
}

std::optional<std::string> GpuInventory::obstacle_to(const std::vector<uint32_t>& numbers) {
  if (numbers.empty()) return "";
  const absl::MutexLock lock(&mutex_);
  if (!scanned_) return std::nullopt;
  if (gpus_.empty() && !has_hardware_) return "";  // see unverified_gres()
  for (const uint32_t number : numbers) {
    const bool known = number < gpus_.size();
    if (!known || !gpus_[number].present()) {
      if (!announced_) return std::nullopt;
      return (known ? gpu_label(number, gpus_[number]) : absl::StrCat("GPU ", number)) +
             " is missing";
    }
    if (has_left_driver(gpus_[number], options_.root)) {
      wake_ = true;
      return std::nullopt;
    }
  }
  return "";
}

bool GpuInventory::refresh(const Running& running) {
  const std::vector<Gpu> found = scanner_.scan(), before = gpus();
  const bool none = found.empty() && before.empty();
  const std::vector<ShepherdSpec> jobs = none ? std::vector<ShepherdSpec>() : running();
  std::vector<Gpu> now = number_gpus(before.empty() ? gpus_known_to(jobs) : before, found);
  log_gpu_changes(before, now);
  save(now);
  std::vector<Gres> offered = none && !has_hardware_ ? unverified_gres(options_.configured)
                                                     : offered_gres(options_.configured, now, jobs);
  const absl::MutexLock lock(&mutex_);
  const bool changed =
      !std::equal(offered.begin(), offered.end(), offered_.begin(), offered_.end(),
                  [](const Gres& a, const Gres& b) { return a == b && a.indices == b.indices; });
  if ((!scanned_ || changed) && gpu_count(offered) < gpu_count(options_.configured))
    spdlog::warn("the gres setting lists {} GPUs, but only {} are available",
                 gpu_count(options_.configured), gpu_count(offered));
  gpus_ = std::move(now);
  offered_ = std::move(offered);
  scanned_ = true;
  return changed && std::exchange(announced_, false);
}

void GpuInventory::save(const std::vector<Gpu>& gpus) {
  std::string bytes = encode_gpus(gpus, options_.boot_id);
  if (bytes == saved_) return;
  if (const absl::Status written = write_new_file(options_.file, bytes, 0600); written.ok())
    saved_ = std::move(bytes);
  else
    spdlog::warn("cannot save the GPU numbers: {}", std::string(written.message()));
}

void GpuInventory::start(Running running, std::function<void()> on_change) {
  thread_ = std::thread([this, running = std::move(running), on_change = std::move(on_change)] {
    for (bool scan = true; scan; scan = wait_for_next_scan())
      if (refresh(running)) on_change();
  });
  const absl::MutexLock lock(&mutex_);
  mutex_.AwaitWithTimeout(absl::Condition(&scanned_), absl::Seconds(5));
}

bool GpuInventory::wait_for_next_scan() {
  const absl::MutexLock lock(&mutex_);
  mutex_.AwaitWithTimeout(absl::Condition(&wake_), absl::Seconds(10));
  wake_ = false;
  return !stopping_;
}

void GpuInventory::stop() {
  if (!thread_.joinable()) return;
  {
    const absl::MutexLock lock(&mutex_);
    stopping_ = wake_ = true;
  }
  thread_.join();
}

}  // namespace xce::worker
