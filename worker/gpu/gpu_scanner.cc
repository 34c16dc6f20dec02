#include "worker/gpu/gpu_scanner.h"

#include <spdlog/spdlog.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/base/detached.h"
#include "common/base/site_program.h"
#include "worker/gpu/gpu_links.h"
#include "worker/gpu/mig.h"

namespace xce::worker {
namespace {

constexpr std::chrono::seconds kDriverDeadline{20};

// Like call_within(), but starts no call while the previous one is stuck.
template <typename Call>
auto call_alone(const std::shared_ptr<std::atomic<bool>>& busy, Call call)
    -> std::optional<decltype(call())> {
  if (busy->exchange(true)) return std::nullopt;
  // Also frees the turn if no thread can be made.
  const std::shared_ptr<void> turn(nullptr, [busy](void*) { *busy = false; });
  return call_within(kDriverDeadline, [turn = std::make_shared<std::shared_ptr<void>>(turn), call] {
    auto answer = call();
    turn->reset();
    return answer;
  });
}

// CUDA would do this with a setuid program, which cannot work in a container or without new
// privileges. Returns a problem, or "".
std::string load_unified_memory_driver() {
  if (access("/dev/nvidia-uvm", F_OK) == 0 && access("/sys/module/nvidia_uvm", F_OK) == 0)
    return "";
  const ProgramEnd end = run_site_command({"/usr/bin/env", "nvidia-modprobe", "-u", "-c", "0"}, "",
                                          {"PATH=/usr/local/bin:/usr/bin:/bin"}, kDriverDeadline);
  if (end.failure.empty()) return "";
  return absl::StrCat("CUDA may fail in jobs until the module nvidia_uvm is loaded, because ",
                      "'nvidia-modprobe -u -c 0' failed: ", end.failure);
}

}  // namespace

std::optional<std::vector<Gpu>> GpuScanner::find_cards() {
  auto gpus = call_alone(finding_, [root = root_] { return find_gpus(root); });
  if (!std::exchange(driver_hangs_, !gpus) && !gpus)
    spdlog::warn("the GPU driver does not respond; the list of GPUs stays as it is");
  if (!gpus) return std::nullopt;
  std::set<std::string> found;
  for (const Gpu& gpu : *gpus) found.insert(gpu.bus + gpu.devices.front());
  if (std::exchange(found_, found) != found) scans_until_layout_ = 0;
  return gpus;
}

void GpuScanner::read_layout() {
  if (scans_until_layout_-- > 0) return;
  std::optional<HostLayout> layout = call_alone(reading_layout_, &read_host_layout);
  scans_until_layout_ = layout ? kScansPerLayout : 0;
  if (layout) layout_ = *std::move(layout);
}

std::string GpuScanner::evidence_of_loss(const Gpu& gpu) const {
  if (gpu.present()) return "";
  if (found_.count(gpu.bus + gpu.devices.front()) == 0)
    return gpu.bus.empty() && !found_.empty() ? "" : kLeftDriver;
  const bool unlisted = !listing_.empty() && !absl::StrContains(listing_, gpu.uuid);
  return unlisted ? "nvidia-smi no longer lists it" : "";
}

std::optional<std::vector<Gpu>> GpuScanner::scan() {
  std::optional<std::vector<Gpu>> found = find_cards();
  if (!found) return std::nullopt;
  read_layout();
  std::vector<Gpu> gpus = *std::move(found);
  if (gpus.empty() || gpus.front().amd || gpus.front().bus.empty()) {
    cards_.clear();
    listing_.clear();
    nvlink_domain_.clear();
    return gpus;
  }
  const bool has_new_cards = read_driver(gpus), changed = has_new_cards || incomplete_;
  if (has_new_cards && root_.empty()) {  // any other root has no real driver
    if (const std::string problem = load_unified_memory_driver(); !problem.empty())
      spdlog::warn("{}", problem);
  }
  const bool has_mig = std::any_of(cards_.begin(), cards_.end(),
                                   [](const auto& item) { return !item.second.instances.empty(); });
  if (changed || has_mig || !problems_.empty() || ++scans_since_query_ >= kScansPerQuery)
    query(changed);
  gpus.clear();
  for (const auto& [bus, card] : cards_) {
    for (const Gpu& gpu : card.usable)  // beside MIG instances, only a UUID selects a card
      if (!has_mig || !gpu.uuid.empty()) gpus.emplace_back(gpu).peers = card.peers;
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
    listing_.clear();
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
    listing_ = listing;
    nvlink_domain_ = parse_nvlink_domain(nvidia_smi_(kFabricQuery)).value_or(nvlink_domain_);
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
    query_links();
  }
  for (const std::string& problem : problems)
    if (problems_.count(problem) == 0) spdlog::warn("{}", problem);
  problems_ = std::move(problems);
}

// The matrix cannot be printed while a card is lost. The cards then keep their peers.
void GpuScanner::query_links() {
  std::map<std::string, std::string> buses;  // by UUID
  for (const auto& [bus, card] : cards_)
    if (card.usable.size() == 1) buses[card.usable.front().uuid] = bus;
  if (buses.size() < 2) return;
  for (const auto& [uuid, peers] : parse_nvlink_peers(nvidia_smi_("topo -m"), listing_)) {
    if (buses.count(uuid) == 0) continue;
    std::vector<std::string>& linked = cards_[buses[uuid]].peers;
    linked.clear();
    for (const std::string& peer : peers)
      if (buses.count(peer) != 0) linked.push_back(buses[peer]);
  }
}

}  // namespace xce::worker
