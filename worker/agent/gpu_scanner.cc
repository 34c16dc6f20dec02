#include "worker/agent/gpu_scanner.h"

#include <spdlog/spdlog.h>

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "worker/agent/mig.h"

namespace xce::worker {

std::vector<Gpu> GpuScanner::scan() {
  std::vector<Gpu> gpus = find_gpus(root_);
  if (gpus.empty() || gpus.front().amd || gpus.front().bus.empty()) {
    cards_.clear();
    return gpus;
  }
  const bool changed = read_driver(gpus) || incomplete_;
  const bool has_mig = std::any_of(cards_.begin(), cards_.end(),
                                   [](const auto& item) { return !item.second.instances.empty(); });
  if (changed || has_mig || !problems_.empty() || ++scans_since_query_ >= kScansPerQuery)
    query(changed);
  gpus.clear();
  for (const auto& [bus, card] : cards_) {
    for (const Gpu& gpu : card.usable)  // beside MIG instances, only a UUID selects a card
      if (!has_mig || !gpu.uuid.empty()) gpus.push_back(gpu);
  }
  return gpus;
}

// Returns whether any card is new or has changed.
bool GpuScanner::read_driver(const std::vector<Gpu>& gpus) {
  std::map<std::string, Card> before = std::exchange(cards_, {});
  bool changed = false;
  for (const Gpu& gpu : gpus) {
    Card& card = cards_[gpu.bus] = std::move(before[gpu.bus]);
    const std::vector<std::string> instances = list_mig_instances(gpu, root_);
    if (card.gpu == gpu && card.instances == instances) continue;
    const bool seems_whole = instances.empty() && card.instances.empty();
    card = {gpu, instances, std::vector<Gpu>(seems_whole ? 1 : 0, gpu)};
    changed = true;
  }
  return changed;
}

// While nvidia-smi fails as a whole, what is known about the cards stays valid.
void GpuScanner::query(bool changed) {
  scans_since_query_ = 0;
  std::set<std::string> problems;
  const std::string listing = nvidia_smi_("-L");
  incomplete_ = !absl::StrContains(listing, "(UUID: ");
  if (incomplete_) {
    problems.insert(absl::StrCat("cannot check the GPUs for MIG mode and instances: ",
                                 absl::StripAsciiWhitespace(listing).substr(0, 200)));
  } else {
    const std::string summary =
        listing + nvidia_smi_("--query-gpu=mig.mode.current --format=csv,noheader");
    if (std::exchange(summary_, summary) == summary && !changed) return;
    for (auto& [bus, card] : cards_) {
      const auto usable = usable_devices(card.gpu, listing, nvidia_smi_, root_);
      if (usable.ok()) {
        card.usable = *usable;
        if (usable->empty())
          problems.insert(absl::StrCat("GPU ", bus, " is in MIG mode but has no instances"));
        continue;
      }
      incomplete_ = true;
      problems.emplace(usable.status().message());
      const auto listed = [&](const Gpu& gpu) {
        return !gpu.uuid.empty() && absl::StrContains(listing, gpu.uuid);
      };
      if (!std::all_of(card.usable.begin(), card.usable.end(), listed)) card.usable.clear();
    }
  }
  for (const std::string& problem : problems)
    if (problems_.count(problem) == 0) spdlog::warn("{}", problem);
  problems_ = std::move(problems);
}

}  // namespace xce::worker
