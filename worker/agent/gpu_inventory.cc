#include "worker/agent/gpu_inventory.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

namespace xce::worker {

GpuInventory::GpuInventory(std::string root, NvidiaSmi nvidia_smi)
    : root_(std::move(root)), nvidia_smi_(std::move(nvidia_smi)) {
  refresh([] { return false; });
}

std::vector<Gpu> GpuInventory::gpus() const {
  const absl::MutexLock lock(&mutex_);
  return gpus_;
}

void GpuInventory::scan() {
  std::vector<Gpu> cards = find_gpus(root_);
  std::vector<std::string> instances;
  for (const Gpu& card : cards) {
    const std::vector<std::string> of_card = list_mig_instances(card, root_);
    instances.insert(instances.end(), of_card.begin(), of_card.end());
  }
  if (cards == cards_ && instances == instances_ && error_.empty()) return;
  cards_ = std::move(cards);
  instances_ = std::move(instances);
  const absl::StatusOr<std::vector<Gpu>> split =
      instances_.empty() ? cards_ : split_mig_cards(cards_, nvidia_smi_, root_);
  const std::string error(split.status().message());
  if (!split.ok() && error != error_)
    spdlog::warn("cannot list the MIG instances, so this host offers no GPUs for now: {}", error);
  error_ = error;
  found_ = split.value_or(std::vector<Gpu>());  // beside MIG instances, cards need UUIDs too
}

bool GpuInventory::refresh(const std::function<bool()>& in_use) {
  scan();
  const std::vector<Gpu> old = gpus();
  if (found_ == old) return false;
  const bool only_appends =
      old.size() < found_.size() && std::equal(old.begin(), old.end(), found_.begin());
  if (!only_appends && in_use()) return false;
  spdlog::info("found {} GPUs or MIG instances", found_.size());
  const absl::MutexLock lock(&mutex_);
  gpus_ = found_;
  return true;
}

void GpuInventory::start(std::function<bool()> in_use, std::function<void()> on_change) {
  thread_ = std::thread([this, in_use = std::move(in_use), on_change = std::move(on_change)] {
    while (!stop_.WaitForNotificationWithTimeout(absl::Seconds(10)))
      if (refresh(in_use)) on_change();
  });
}

void GpuInventory::stop() {
  if (!thread_.joinable()) return;
  stop_.Notify();
  thread_.join();
}

}  // namespace xce::worker
