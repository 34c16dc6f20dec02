#include "worker/gpu/gpus.h"

#include <dirent.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <functional>
#include <map>
#include <set>
#include <sstream>
#include <tuple>

#include "worker/gpu/imex.h"
#include "worker/common/process_tree.h"

namespace xce::worker {
namespace {

constexpr char kNvidiaCards[] = "/proc/driver/nvidia/gpus/";

std::string joined(const std::vector<std::string>& items) {
  std::string text;
  for (const std::string& item : items) text += (text.empty() ? "" : ",") + item;
  return text;
}

// Those that are wanted (null: all), in the order of the numbers in them.
std::vector<std::string> entries(const std::string& path,
                                 const std::function<bool(const std::string&)>& wanted = nullptr) {
  std::vector<std::string> names;
  DIR* dir = opendir(path.c_str());
  if (dir == nullptr) return names;
  while (const dirent* entry = readdir(dir))
    if (entry->d_name[0] != '.' && (!wanted || wanted(entry->d_name)))
      names.emplace_back(entry->d_name);
  closedir(dir);
  std::sort(names.begin(), names.end(), [](const std::string& a, const std::string& b) {
    return a.size() != b.size() ? a.size() < b.size() : a < b;
  });
  return names;
}

// What stands behind a word at the beginning of a line.
std::string value_of(const std::string& text, const std::string& word) {
  std::istringstream in(text);
  for (std::string line; std::getline(in, line);) {
    if (line.compare(0, word.size(), word) != 0) continue;
    const size_t begin = line.find_first_not_of(" \t", word.size());
    return begin == std::string::npos ? "" : line.substr(begin);
  }
  return "";
}

uint32_t number_of(const std::string& text, const std::string& word) {
  return static_cast<uint32_t>(std::strtoul(value_of(text, word).c_str(), nullptr, 10));
}

// The N of a device called nvidiaN, or -1.
int64_t nvidia_number(const std::string& name) {
  if (name.compare(0, 6, "nvidia") != 0 || name.size() == 6) return -1;
  char* end = nullptr;
  const auto number = static_cast<int64_t>(std::strtoul(name.c_str() + 6, &end, 10));
  return *end == '\0' ? number : -1;
}

std::string first_line_of(const std::string& path) { return value_of(read_small_file(path), ""); }

// The function of the address is the number of the partition. In a virtual machine, the GPUs may
// differ only in their domains.
std::string amd_pci_address(const std::string& properties) {
  const uint32_t domain = number_of(properties, "domain ");
  const uint32_t location = number_of(properties, "location_id ");
  char text[32];
  std::snprintf(text, sizeof text, "%04x:%02x:%02x.%x", domain, (location >> 8) & 0xff,
                (location >> 3) & 0x1f, location & 7);
  return domain == 0 && location == 0 ? "" : text;
}

// In the form that ROCR_VISIBLE_DEVICES takes.
std::string amd_uuid(const std::string& properties) {
  const auto id = std::strtoull(value_of(properties, "unique_id ").c_str(), nullptr, 10);
  char text[32];
  std::snprintf(text, sizeof text, "GPU-%016llx", id);
  return id == 0 ? "" : text;
}

// "mi300x_cpx", or "" if the card in the directory `device` is not partitioned.
std::string amd_partition_type(const std::string& device, const std::string& card_type) {
  std::string mode = first_line_of(device + "current_compute_partition");
  for (char& c : mode) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  if (mode.empty() || mode == "spx" || mode == "unknown") return "";
  return card_type.empty() ? mode : card_type + "_" + mode;
}

// The PCI addresses of the nodes that `node` reaches over XGMI.
std::vector<std::string> amd_peers(const std::string& nodes, const std::string& node) {
  constexpr uint32_t kXgmiLink = 11;
  std::vector<std::string> peers;
  const std::string links = nodes + "/" + node + "/io_links/";
  for (const std::string& link : entries(links)) {
    const std::string about = read_small_file(links + link + "/properties");
    if (number_of(about, "type ") != kXgmiLink) continue;
    const std::string peer =
        amd_pci_address(read_small_file(nodes + "/" + value_of(about, "node_to ") + "/properties"));
    if (!peer.empty()) peers.push_back(peer);
  }
  return peers;
}

uint64_t amd_memory_mb(const std::string& node_dir) {
  const std::string bank = read_small_file(node_dir + "/mem_banks/0/properties");
  return std::strtoull(value_of(bank, "size_in_bytes ").c_str(), nullptr, 10) >> 20;
}

std::vector<Gpu> find_amd(const std::string& root) {
  std::vector<Gpu> gpus;
  const auto card_of = [](const Gpu& gpu) { return gpu.bus.substr(0, gpu.bus.find('.')); };
  std::map<std::string, std::string> partition_types;  // by card; only one node describes it
  std::map<std::string, int> uuids;
  const std::string nodes = root + "/sys/class/kfd/kfd/topology/nodes";
  for (const std::string& node : entries(nodes)) {
    const std::string properties = read_small_file(nodes + "/" + node + "/properties");
    const uint32_t render = number_of(properties, "drm_render_minor ");
    if (render == 0) continue;  // processors are nodes, too
    const std::string name = "renderD" + std::to_string(render);
    const std::string device = root + "/sys/class/drm/" + name + "/device/";
    const std::string model = first_line_of(device + "product_name"), type = gpu_type(model);
    gpus.push_back(
        {type, {"dri/" + name, "kfd"}, true, amd_pci_address(properties), amd_uuid(properties)});
    gpus.back().model = model;
    gpus.back().memory_mb = amd_memory_mb(nodes + "/" + node);
    gpus.back().peers = amd_peers(nodes, node);
    ++uuids[gpus.back().uuid];
    if (const std::string of_parts = amd_partition_type(device, type); !of_parts.empty())
      partition_types.emplace(card_of(gpus.back()), of_parts);
  }
  for (Gpu& gpu : gpus) {
    if (const auto it = partition_types.find(card_of(gpu)); it != partition_types.end())
      gpu.type = it->second;
    if (uuids[gpu.uuid] > 1) gpu.uuid.clear();  // partitions may all have that of their card
  }
  return gpus;
}

// "MAJOR:MINOR" of the file `name` in `dev`, or "".
std::string device_numbers(const std::string& dev, const std::string& name) {
  struct stat st = {};
  if (stat((dev + "/" + name).c_str(), &st) == 0) {
    if (!S_ISCHR(st.st_mode)) return "";
    return std::to_string(major(st.st_rdev)) + ":" + std::to_string(minor(st.st_rdev));
  }
  if (const int64_t card = nvidia_number(name); card >= 0) return "195:" + std::to_string(card);
  const std::string capability = "nvidia-caps/nvidia-cap";
  if (name.rfind(capability, 0) != 0) return "";
  std::istringstream drivers(read_small_file("/proc/devices"));
  for (std::string number, word; drivers >> word; number = word)
    if (word == "nvidia-caps") return number.append(":").append(name, capability.size());
  return "";
}

// The number that the vendor's library gives a GPU if it can open all of them.
uint32_t position_among(const std::vector<Gpu>& host, uint32_t number) {
  if (number >= host.size()) return number;
  const auto order = [&host](size_t i) {
    const std::string& device = host[i].devices.front();
    return std::make_tuple(host[i].amd ? "" : host[i].bus, device.size(), device, i);
  };
  uint32_t position = 0;
  for (size_t i = 0; i < host.size(); ++i)
    if (host[i].present() && order(i) < order(number)) ++position;
  return position;
}

// The PCI addresses of the job's GPUs in the order of their numbers, or none if one is unknown.
std::vector<std::string> pci_addresses_of(const ShepherdSpec& spec) {
  std::map<uint32_t, std::string> by_number;
  for (const Alloc& alloc : spec.job.allocs) {
    for (const Gres& gres : alloc.gres) {
      const size_t known = std::min(gres.devices.size(), gres.indices.size());
      for (size_t i = 0; i < known && alloc.host == spec.host; ++i)
        by_number[gres.indices[i]] = gres.devices[i].pci_address;
    }
  }
  std::vector<std::string> addresses;
  for (const uint32_t number : spec.gpus) {
    if (by_number[number].empty()) return {};
    addresses.push_back(by_number[number]);
  }
  return addresses;
}

// Lists the directory again only if it has changed. A recent change does not count as known,
// because another one could get the same time stamp.
std::vector<std::string> gpu_files_in(const std::string& dev) {
  thread_local std::tuple<dev_t, ino_t, time_t> listed;
  thread_local std::vector<std::string> names;
  struct stat st = {};
  const bool settled = stat(dev.c_str(), &st) == 0 && st.st_ctime + 2 < time(nullptr);
  const auto version = std::make_tuple(st.st_dev, st.st_ino, st.st_ctime);
  if (settled && version == listed) return names;
  names = entries(
      dev, [](const std::string& name) { return name == "kfd" || nvidia_number(name) >= 0; });
  listed = settled ? version : decltype(listed)();
  return names;
}

}  // namespace

std::string gpu_type(const std::string& model) {
  std::string before, word;
  for (const char c : model + " ") {
    if (std::isalnum(static_cast<unsigned char>(c))) {
      word.push_back(static_cast<char>(std::tolower(static_cast<unsigned char>(c))));
      continue;
    }
    if (word.empty()) continue;
    if (word.find_first_of("0123456789") != std::string::npos)
      return std::isdigit(static_cast<unsigned char>(word.front())) ? before + word : word;
    before = word;
    word.clear();
  }
  return "";
}

std::vector<Gpu> find_gpus(const std::string& root) {
  std::vector<Gpu> gpus;
  const std::string driver = root + kNvidiaCards;
  for (const std::string& bus : entries(driver)) {
    const std::string about = read_small_file(driver + bus + "/information");
    if (about.empty() || value_of(about, "GPU Excluded:") == "Yes") continue;
    const std::string device = "nvidia" + std::to_string(number_of(about, "Device Minor:"));
    std::string uuid = value_of(about, "GPU UUID:");
    if (uuid.find('?') != std::string::npos) uuid.clear();  // the card is not initialized
    gpus.push_back({gpu_type(value_of(about, "Model:")), {device}, false, bus, uuid});
    gpus.back().model = value_of(about, "Model:");
  }
  if (gpus.empty()) gpus = find_amd(root);
  // A Kubernetes pod, which has this file, may see all cards but gets device files only for its own.
  if (access((root + "/dev/termination-log").c_str(), F_OK) == 0) {
    const auto is_foreign = [&root](const Gpu& gpu) {
      return access((root + "/dev/" + gpu.devices.at(0)).c_str(), F_OK) != 0;
    };
    gpus.erase(std::remove_if(gpus.begin(), gpus.end(), is_foreign), gpus.end());
  }
  if (!gpus.empty() || access(driver.c_str(), F_OK) == 0) return gpus;
  for (const std::string& name : entries(root + "/dev"))
    if (nvidia_number(name) >= 0) gpus.push_back({"", {name}});
  return gpus;
}

bool has_gpu_hardware(const std::string& root) {
  if (access((root + kNvidiaCards).c_str(), F_OK) == 0) return true;
  const std::string devices = root + "/sys/bus/pci/devices/";
  const auto is_gpu = [&devices](const std::string& bus) {
    // NVIDIA's 3D controllers, and AMD's accelerators and other display controllers.
    const std::string kind = first_line_of(devices + bus + "/class").substr(0, 6);
    if (kind != "0x0302" && kind != "0x1200" && kind != "0x0380") return false;
    return first_line_of(devices + bus + "/vendor") == (kind == "0x0302" ? "0x10de" : "0x1002");
  };
  return !entries(devices, is_gpu).empty();
}

bool has_left_driver(const Gpu& gpu, const std::string& root) {
  return !gpu.amd && !gpu.bus.empty() && access((root + kNvidiaCards + gpu.bus).c_str(), F_OK) != 0;
}

void assign_gpus(const std::vector<Gpu>& host, ShepherdSpec* spec, GpuNames names) {
  // CUDA gives no numbers to MIG instances, and counts the other cards of their host differently.
  const auto is_mig = [](const Gpu& gpu) { return gpu.present() && gpu.is_mig_instance(); };
  spec->gpus_by_number =
      names == GpuNames::kNumbers && std::none_of(host.begin(), host.end(), is_mig);
  spec->amd_gpus = !host.empty() && host.back().amd;
  std::vector<std::string>& all = spec->host_gpu_devices;
  for (const Gpu& gpu : host) all.insert(all.end(), gpu.devices.begin(), gpu.devices.end());
  std::vector<std::string>& own = spec->gpu_devices;
  for (const uint32_t index : spec->gpus) {
    const Gpu gpu = index < host.size() ? host[index] : Gpu{"", {"nvidia" + std::to_string(index)}};
    own.insert(own.end(), gpu.devices.begin(), gpu.devices.end());
    if (!gpu.uuid.empty()) spec->gpu_uuids.push_back(gpu.uuid);
    spec->gpu_positions.push_back(position_among(host, index));
  }
  if (spec->gpu_uuids.size() != spec->gpus.size()) spec->gpu_uuids.clear();
  if (spec->gpu_positions == spec->gpus) spec->gpu_positions.clear();
}

std::vector<std::string> rules_against_gpus(const ShepherdSpec& spec, const std::string& dev) {
  std::set<std::string> closed(spec.host_gpu_devices.begin(), spec.host_gpu_devices.end());
  // Also cards that the worker does not offer, or has not noticed yet.
  for (const std::string& name : gpu_files_in(dev)) closed.insert(name);
  for (const std::string& name : spec.gpu_devices) closed.erase(name);
  std::vector<std::string> rules = rules_against_imex_channels(spec);
  for (const std::string& name : closed) {
    const std::string numbers = device_numbers(dev, name);
    if (!numbers.empty()) rules.push_back("c " + numbers + " rwm");
  }
  return rules;
}

void tell_gpus(const ShepherdSpec& spec, bool ruled, std::vector<std::string>* env) {
  // Both vendors' libraries number only the GPUs that they can open.
  std::vector<std::string> numbers;
  const auto& positions = spec.gpu_positions.empty() ? spec.gpus : spec.gpu_positions;
  for (const uint32_t position : positions) {
    const auto is_before = [position](uint32_t other) { return other < position; };
    const auto among_own = std::count_if(positions.begin(), positions.end(), is_before);
    numbers.push_back(std::to_string(ruled ? among_own : position));
  }
  if (!spec.gpu_uuids.empty()) env->push_back("XCE_GPU_UUIDS=" + joined(spec.gpu_uuids));
  if (const std::vector<std::string> addresses = pci_addresses_of(spec); !addresses.empty())
    env->push_back("XCE_GPU_PCI_ADDRESSES=" + joined(addresses));
  const std::string list =
      joined(spec.gpus_by_number || spec.gpu_uuids.empty() ? numbers : spec.gpu_uuids);
  if (spec.amd_gpus) {
    env->push_back("ROCR_VISIBLE_DEVICES=" + list);
    // This one selects again among those. Ray refuses to start without it.
    for (size_t i = 0; i < numbers.size(); ++i) numbers[i] = std::to_string(i);
    env->push_back("HIP_VISIBLE_DEVICES=" + joined(numbers));
    return;
  }
  env->push_back("CUDA_VISIBLE_DEVICES=" + list);
  env->push_back("CUDA_DEVICE_ORDER=PCI_BUS_ID");  // else the fastest has number 0
}

}  // namespace xce::worker
