#include "worker/gpu/gpu_numbers.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/match.h"
#include "model/types/host_choice.h"
#include "worker/common/record.h"

namespace xce::worker {
namespace {

constexpr uint32_t kMostNumbered = 1024;  // more are only counted

bool is_same_device(const Gpu& known, const Gpu& found) {
  if (known.bus.empty()) return known.devices == found.devices;
  if (known.bus != found.bus || known.is_mig_instance() != found.is_mig_instance()) return false;
  if ((known.amd || known.is_mig_instance()) && known.type != found.type) return false;
  // NVIDIA's driver may not know the UUID of a card that is not initialized.
  return known.uuid.empty() || found.uuid.empty() || known.uuid == found.uuid;
}

// Partitions differ in the function of their PCI address.
bool replaces(const Gpu& found, const Gpu& absent) {
  const auto card = [](const Gpu& gpu) { return gpu.bus.substr(0, gpu.bus.find('.')); };
  return found.amd != absent.amd || (!found.bus.empty() && card(found) == card(absent));
}

bool is_gpu_gres(const Gres& gres) { return is_kind_of(gres.name, "gpu"); }

std::string detected_name(const Gpu& gpu) { return gpu.type.empty() ? "gpu" : "gpu:" + gpu.type; }

// The resource name of each GPU, or "". An entry that covers all GPUs of a detected type gets
// these. The other entries get the remaining GPUs in order.
std::vector<std::string> resource_names(const std::vector<Gres>& configured,
                                        const std::vector<Gpu>& gpus) {
  std::vector<std::string> detected(gpus.size()), names(gpus.size());
  for (size_t i = 0; i < gpus.size(); ++i)
    if (gpus[i].state != Gpu::State::kReplaced) detected[i] = detected_name(gpus[i]);
  if (std::none_of(configured.begin(), configured.end(), is_gpu_gres)) return detected;
  for (const bool by_type : {true, false}) {
    for (const Gres& gres : configured) {
      const int64_t alike = std::count(detected.begin(), detected.end(), gres.name);
      const bool covers_type = gres.name != "gpu" && alike != 0 && alike <= gres.count;
      if (!is_gpu_gres(gres) || covers_type != by_type) continue;
      for (size_t i = 0, left = gres.count; i < gpus.size() && left > 0; ++i) {
        if (!names[i].empty() || detected[i].empty() || (by_type && detected[i] != gres.name))
          continue;
        names[i] = gres.name;
        --left;
      }
    }
  }
  return names;
}

void withhold_renamed(const Alloc& held, std::vector<std::string>* names) {
  for (const Gres& gres : held.gres) {
    if (!is_gpu_gres(gres)) continue;
    for (const uint32_t number : gres.indices)
      if (number < names->size() && (*names)[number] != gres.name) (*names)[number].clear();
  }
}

Gres& entry_named(const std::string& name, std::vector<Gres>* all) {
  const auto it =
      std::find_if(all->begin(), all->end(), [&](const Gres& gres) { return gres.name == name; });
  return it != all->end() ? *it : all->emplace_back(Gres{name, 0});
}

std::vector<Gres> with_other_resources(const std::vector<Gres>& configured,
                                       std::vector<Gres> gpus) {
  if (gpus.size() == 1 && gpus[0].indices.back() + 1 == gpus[0].indices.size())
    gpus[0].indices.clear();  // this means 0, 1, 2...
  std::vector<Gres> all;
  std::remove_copy_if(configured.begin(), configured.end(), std::back_inserter(all), is_gpu_gres);
  all.insert(all.end(), gpus.begin(), gpus.end());
  return all;
}

}  // namespace

std::vector<Gpu> number_gpus(std::vector<Gpu> known, const std::vector<Gpu>& found) {
  const bool had_driver = std::any_of(known.begin(), known.end(),
                                      [](const Gpu& gpu) { return !gpu.amd && !gpu.bus.empty(); });
  for (Gpu& gpu : known) {
    if (gpu.present()) gpu.state = Gpu::State::kMissing;
    if (std::any_of(found.begin(), found.end(), [&](const Gpu& now) { return replaces(now, gpu); }))
      gpu.state = Gpu::State::kReplaced;
  }
  for (Gpu gpu : found) {
    // Once NVIDIA's driver is unloaded, its device files or an integrated GPU are found instead.
    if (had_driver && (gpu.amd || gpu.bus.empty())) continue;
    auto entry = std::find_if(known.begin(), known.end(), [&](const Gpu& each) {
      return !each.present() && is_same_device(each, gpu);
    });
    if (entry == known.end()) entry = known.emplace(known.end());
    if (gpu.uuid.empty()) gpu.uuid = entry->uuid;
    if (gpu.memory_mb == 0) gpu.memory_mb = entry->memory_mb;
    *entry = std::move(gpu);
  }
  return known;
}

std::string encode_gpus(const std::vector<Gpu>& gpus, const std::string& boot_id) {
  std::string bytes;
  for (const Gpu& gpu : gpus) {
    Record record;
    record.add("boot_id", boot_id);
    record.add("type", gpu.type);
    record.add("devices", gpu.devices);
    record.add("amd", gpu.amd);
    record.add("bus", gpu.bus);
    record.add("uuid", gpu.uuid);
    record.add("model", gpu.model);
    record.add("memory_mb", gpu.memory_mb);
    record.add("replaced", gpu.state == Gpu::State::kReplaced);
    bytes += record.encode();
  }
  return bytes;
}

std::vector<Gpu> decode_gpus(const std::string& bytes, const std::string& boot_id) {
  std::vector<Record> records;
  if (decode_records(bytes, &records) != bytes.size()) return {};
  std::vector<Gpu> gpus;
  for (const Record& record : records) {
    Gpu& gpu = gpus.emplace_back();
    record.get("type", &gpu.type);
    record.get("devices", &gpu.devices);
    record.get("amd", &gpu.amd);
    record.get("bus", &gpu.bus);
    record.get("uuid", &gpu.uuid);
    record.get("model", &gpu.model);
    record.get("memory_mb", &gpu.memory_mb);
    if (record.number("replaced") != 0) gpu.state = Gpu::State::kReplaced;
    if (record.text("boot_id") != boot_id || gpu.devices.empty()) return {};
  }
  return gpus;
}

std::vector<Gpu> gpus_known_to(const std::vector<ShepherdSpec>& running) {
  std::vector<Gpu> longest;
  for (const ShepherdSpec& spec : running) {
    if (spec.gpus.empty()) continue;
    std::vector<Gpu> gpus;
    for (const std::string& device : spec.host_gpu_devices) {
      const bool is_card = device != "kfd" && !absl::StartsWith(device, "nvidia-caps/");
      if (is_card || gpus.empty()) gpus.push_back({"", {}, spec.amd_gpus});
      gpus.back().devices.push_back(device);
    }
    if (gpus.size() > longest.size()) longest = std::move(gpus);
  }
  return longest;
}

std::vector<Gres> offered_gres(const std::vector<Gres>& configured, const std::vector<Gpu>& gpus,
                               const std::vector<ShepherdSpec>& running, const HostNames& devices) {
  std::vector<Gpu> allowed;
  std::vector<size_t> numbers;  // of those
  for (size_t number = 0; number < gpus.size(); ++number) {
    if (!devices.empty() && !devices.contains("/dev/" + gpus[number].devices.at(0))) continue;
    allowed.push_back(gpus[number]);
    numbers.push_back(number);
  }
  const std::vector<std::string> allowed_names = resource_names(configured, allowed);
  std::vector<std::string> names(gpus.size());
  for (size_t i = 0; i < numbers.size(); ++i) names[numbers[i]] = allowed_names[i];
  for (const ShepherdSpec& spec : running) {
    for (const Alloc& alloc : spec.job.allocs)
      if (alloc.host == spec.host) withhold_renamed(alloc, &names);
  }
  std::vector<Gres> offered;
  for (uint32_t number = 0; number < gpus.size(); ++number) {
    if (names[number].empty() || !gpus[number].present()) continue;
    Gres& gres = entry_named(names[number], &offered);
    ++gres.count;
    gres.indices.push_back(number);
  }
  return with_other_resources(configured, std::move(offered));
}

std::vector<Gres> unverified_gres(const std::vector<Gres>& configured) {
  std::vector<Gres> offered;
  uint32_t next = 0;
  for (const Gres& given : configured) {
    if (!is_gpu_gres(given) || given.count == 0) continue;
    Gres& gres = entry_named(given.name, &offered);
    gres.count += given.count;
    for (uint32_t i = 0; i < given.count && next < kMostNumbered; ++i)
      gres.indices.push_back(next++);
  }
  return with_other_resources(configured, std::move(offered));
}

}  // namespace xce::worker
