#include "worker/gpu/gpu_inventory.h"

#include <spdlog/spdlog.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <utility>

#include "absl/strings/match.h"
#include "common/base/new_file.h"
#include "model/types/gpu_devices.h"
#include "model/types/host_choice.h"
#include "worker/common/process_tree.h"
#include "worker/gpu/gpu_hardware.h"
#include "worker/gpu/gpu_numbers.h"
#include "worker/gpu/gpu_obstacle.h"
#include "worker/gpu/imex.h"

namespace xce::worker {
namespace {

// The primary waits kGpuEvidenceMs for a fault that explains a job's failure.
constexpr absl::Duration kFaultLookInterval = absl::Milliseconds(250);

std::string architecture() {
  utsname system = {};
  return uname(&system) == 0 ? system.machine : "";
}

bool is_nvidia_card(const Gpu& gpu) { return !gpu.amd && !gpu.bus.empty(); }

// Whether this is a Kubernetes pod, or a cgroup denies some GPU, as in a Slurm allocation.
bool has_part_of_machine(const std::string& root) {
  for (const char* const dir : {"/dev", "/dev/dri"}) {
    std::error_code error;
    for (std::filesystem::directory_iterator file(root + dir, error), end; file != end;
         file.increment(error)) {
      const std::string name = file->path().filename();
      if (name == "termination-log") return true;
      if ((absl::StartsWith(name, "nvidia") || absl::StartsWith(name, "renderD")) &&
          access(file->path().c_str(), R_OK) != 0 && errno == EPERM)
        return true;
    }
  }
  return false;
}

// Whether an unknown card belongs to another user of the machine. Calls no driver.
bool is_foreign_card(const std::string& card, const std::string& root) {
  return access((root + "/sys/bus/pci/devices/" + card + ".0").c_str(), F_OK) == 0 &&
         has_part_of_machine(root);
}

void log_gpu_changes(const std::vector<Gpu>& before, const std::vector<Gpu>& now) {
  for (uint32_t i = 0; i < now.size(); ++i) {
    const bool was_present = i < before.size() && before[i].present();
    const std::string label = gpu_label(i, {now[i].uuid, now[i].bus});
    if (now[i].present() && !was_present) spdlog::info("found {}", label);
    if (!now[i].present() && was_present)
      spdlog::warn("{} is missing and is no longer offered", label);
  }
}

void log_fault_changes(const Hardware& before, const Hardware& now) {
  for (const GpuDevice& gpu : now.gpus) {
    const GpuDevice* const earlier = gpu_numbered(before, gpu.number);
    const GpuDevice& was = earlier == nullptr ? GpuDevice() : *earlier;
    if (gpu.fault == was.fault && why_out_of_service(gpu) == why_out_of_service(was)) continue;
    if (!gpu.fault.empty())
      spdlog::error("{} is out of service: {}", gpu_label(gpu), gpu.fault);
    else if (!gpu.warning.empty())
      spdlog::warn("{} gets no new jobs: {}", gpu_label(gpu), gpu.warning);
    else
      spdlog::info("{} is back in service", gpu_label(gpu));
  }
}

bool is_same_offer(const std::vector<Gres>& a, const std::vector<Gres>& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                    [](const Gres& x, const Gres& y) { return x == y && x.indices == y.indices; });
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
      xid_log_({options_.kernel_log, options_.faults_dir, options_.boot_id}),
      gpus_(decode_gpus(saved_, options_.boot_id)),
      scanned_gres_(offered_gres(options_.configured, {}, {})) {
  const absl::MutexLock lock(&mutex_);
  scanned_hardware_.architecture = architecture();
  scanned_hardware_.gpus = describe_gpus(gpus_, scanned_gres_, {});
  compose();
}

std::vector<Gpu> GpuInventory::gpus() const {
  const absl::MutexLock lock(&mutex_);
  return gpus_;
}

Hardware GpuInventory::hardware() const {
  const absl::MutexLock lock(&mutex_);
  return hardware_;
}

void GpuInventory::announce(HostAttrs* host) {
  const absl::MutexLock lock(&mutex_);
  host->gres = offered_;
  Hardware bounded = hardware_;
  if (cut_to_bounds(&bounded))
    spdlog::warn("this host has too many GPUs or network cards to report all their details");
  host->hardware = std::move(bounded);
  announced_ = true;
  changed_ = false;
}

std::optional<CodedText> GpuInventory::obstacle_to(const Alloc& alloc, bool is_step) {
  if (gpu_count(alloc.gres) == 0) return CodedText();
  const absl::MutexLock lock(&mutex_);
  if (!scanned_) return std::nullopt;
  if (gpus_.empty() && !has_hardware_ && !has_known_gpus(std::vector<Alloc>{alloc}))
    return CodedText();  // see unverified_gres()
  Hardware usable = hardware_;
  const auto is_absent = [this](const GpuDevice& gpu) ABSL_SHARED_LOCKS_REQUIRED(mutex_) {
    return gpu.fault.empty() && !gpus_[gpu.number].present();
  };
  usable.gpus.erase(std::remove_if(usable.gpus.begin(), usable.gpus.end(), is_absent),
                    usable.gpus.end());
  if (CodedText obstacle = gpu_obstacle(alloc, usable, is_step); !obstacle.empty())
    return announced_ ? std::optional(std::move(obstacle)) : std::nullopt;
  for (const Gres& gres : alloc.gres) {
    for (const uint32_t number : gres.indices)
      if (is_kind_of(gres.name, "gpu") && has_left_driver(gpus_[number], options_.root))
        return std::nullopt;
  }
  return CodedText();
}

void GpuInventory::set_findings(CardFaults findings) {
  const absl::MutexLock lock(&mutex_);
  for (const auto& [card, evidence] : findings)
    if (findings_.count(card) == 0) spdlog::warn("card {}: {}", card, evidence.worst());
  findings_ = std::move(findings);
  compose();
}

std::string GpuInventory::unmatched_evidence() const {
  const absl::MutexLock lock(&mutex_);
  for (const CardFaults* const source : {&failures_, &findings_}) {
    for (const auto& [card, evidence] : *source) {
      const auto is_on_card = [&card = card](const Gpu& gpu) {
        return card_address(gpu.bus) == card;
      };
      if (std::none_of(gpus_.begin(), gpus_.end(), is_on_card) &&
          !is_foreign_card(card, options_.root))
        return "card " + card + ", which is not a known GPU of this host: " + evidence.worst();
    }
  }
  return "";
}

// An Xid error says most about the cause, and a card's absence least.
void GpuInventory::compose() {
  Hardware hardware = scanned_hardware_;
  for (GpuDevice& gpu : hardware.gpus) {
    for (const CardFaults* const source : {&findings_, &failures_}) {
      const auto found = source->find(card_address(gpu.pci_address));
      if (found == source->end()) continue;
      if (!found->second.fault.empty()) gpu.fault = found->second.fault;
      if (!found->second.warning.empty()) gpu.warning = found->second.warning;
    }
  }
  std::vector<Gres> offered = scanned_gres_;
  withdraw_faulty_gpus(hardware, &offered);
  if (is_same_offer(offered, offered_) && is_same_hardware(hardware, hardware_)) return;
  log_fault_changes(hardware_, hardware);
  offered_ = std::move(offered);
  hardware_ = std::move(hardware);
  if (std::exchange(announced_, false)) changed_ = true;
}

bool GpuInventory::take_change() {
  const absl::MutexLock lock(&mutex_);
  return std::exchange(changed_, false);
}

bool GpuInventory::refresh(const Running& running) {
  scan(running);
  look_for_faults();
  xid_log_.save();
  return take_change();
}

void GpuInventory::scan(const Running& running) {
  const std::optional<std::vector<Gpu>> found = scanner_.scan();
  if (!found) return;
  const std::vector<Gpu> before = gpus();
  const bool none = found->empty() && before.empty();
  const std::vector<ShepherdSpec> jobs = none ? std::vector<ShepherdSpec>() : running();
  std::vector<Gpu> now = number_gpus(before.empty() ? gpus_known_to(jobs) : before, *found);
  log_gpu_changes(before, now);
  save(now);
  std::vector<Gres> offered = none && !has_hardware_
                                  ? unverified_gres(options_.configured)
                                  : offered_gres(options_.configured, now, jobs, options_.devices);
  Hardware hardware;
  hardware.architecture = architecture();
  hardware.gpus = describe_gpus(now, offered, scanner_.layout());
  for (GpuDevice& gpu : hardware.gpus) gpu.fault = scanner_.evidence_of_loss(now[gpu.number]);
  hardware.network_cards = scanner_.layout().network_cards;
  hardware.nvlink_domain = scanner_.nvlink_domain();
  // Only root can create the channels' device files.
  if (!hardware.nvlink_domain.empty() && geteuid() == 0)
    hardware.imex_channels = find_imex_driver(options_.root).channels;

  const absl::MutexLock lock(&mutex_);
  if ((!scanned_ || !is_same_offer(offered, scanned_gres_)) &&
      gpu_count(offered) < gpu_count(options_.configured))
    spdlog::warn("the gres setting lists {} GPUs, but only {} are available",
                 gpu_count(options_.configured), gpu_count(offered));
  gpus_ = std::move(now);
  scanned_gres_ = std::move(offered);
  scanned_hardware_ = std::move(hardware);
  scanned_ = true;
  compose();
}

void GpuInventory::look_for_faults() {
  const std::vector<Gpu> known = gpus();
  CardFaults failures;
  if (std::any_of(known.begin(), known.end(), is_nvidia_card)) failures = xid_log_.read();
  for (const Gpu& gpu : known) {
    if (has_left_driver(gpu, options_.root))
      failures[card_address(gpu.bus)].add(GpuSeverity::kFault, kLeftDriver);
  }
  const absl::MutexLock lock(&mutex_);
  looked_ = true;
  if (failures == failures_) return;
  failures_ = std::move(failures);
  wake_ = true;
  compose();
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
  fault_thread_ = std::thread([this, on_change = std::move(on_change)] {
    for (bool look = true; look; look = wait_for_next_look()) {
      look_for_faults();
      if (take_change()) on_change();
      xid_log_.save();  // last, because the disk may be slow
    }
  });
  scan_thread_ = std::thread([this, running = std::move(running)] {
    for (bool again = true; again; again = wait_for_next_scan()) scan(running);
  });
  const absl::MutexLock lock(&mutex_);
  const absl::Time deadline = absl::Now() + absl::Seconds(5);
  mutex_.AwaitWithDeadline(absl::Condition(&looked_), deadline);
  mutex_.AwaitWithDeadline(absl::Condition(&scanned_), deadline);
}

bool GpuInventory::has_nvidia_or_news() const {
  return has_news() || std::any_of(gpus_.begin(), gpus_.end(), is_nvidia_card);
}

bool GpuInventory::wait_for_next_look() {
  const absl::MutexLock lock(&mutex_);
  if (has_nvidia_or_news())
    mutex_.AwaitWithTimeout(absl::Condition(this, &GpuInventory::has_news), kFaultLookInterval);
  else
    mutex_.Await(absl::Condition(this, &GpuInventory::has_nvidia_or_news));
  return !stopping_;
}

bool GpuInventory::wait_for_next_scan() {
  const absl::MutexLock lock(&mutex_);
  mutex_.AwaitWithTimeout(absl::Condition(&wake_), absl::Seconds(10));
  wake_ = false;
  return !stopping_;
}

void GpuInventory::stop() {
  if (!scan_thread_.joinable()) return;
  {
    const absl::MutexLock lock(&mutex_);
    stopping_ = wake_ = true;
  }
  fault_thread_.join();
  scan_thread_.join();
}

}  // namespace xce::worker
