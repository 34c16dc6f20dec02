#include "worker/shepherd/gpus.h"

#include <dirent.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <ctime>
#include <functional>
#include <set>
#include <sstream>
#include <tuple>

#include "worker/shepherd/process_tree.h"

namespace xce::worker {
namespace {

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

std::vector<Gpu> find_amd(const std::string& root) {
  std::vector<Gpu> gpus;
  const std::string nodes = root + "/sys/class/kfd/kfd/topology/nodes";
  for (const std::string& node : entries(nodes)) {
    const std::string properties = read_small_file(nodes + "/" + node + "/properties");
    const uint32_t render = number_of(properties, "drm_render_minor ");
    if (render == 0) continue;  // processors are nodes, too
    const std::string name = "renderD" + std::to_string(render);
    const std::string model =
        read_small_file(root + "/sys/class/drm/" + name + "/device/product_name");
    gpus.push_back({gpu_type(model), {"dri/" + name, "kfd"}, true});
  }
  return gpus;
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
  const std::string driver = root + "/proc/driver/nvidia/gpus";
  for (const std::string& bus : entries(driver)) {
    const std::string about = read_small_file(driver + "/" + bus + "/information");
    if (value_of(about, "GPU Excluded:") == "Yes") continue;
    const std::string device = "nvidia" + std::to_string(number_of(about, "Device Minor:"));
    gpus.push_back({gpu_type(value_of(about, "Model:")), {device}, false, bus});
  }
  if (gpus.empty()) gpus = find_amd(root);
  if (!gpus.empty()) return gpus;
  for (const std::string& name : entries(root + "/dev"))
    if (nvidia_number(name) >= 0) gpus.push_back({"", {name}});
  return gpus;
}

void assign_gpus(const std::vector<Gpu>& host, ShepherdSpec* spec) {
  spec->amd_gpus = !host.empty() && host.front().amd;
  std::vector<std::string>& all = spec->host_gpu_devices;
  for (const Gpu& gpu : host) all.insert(all.end(), gpu.devices.begin(), gpu.devices.end());
  std::vector<std::string>& own = spec->gpu_devices;
  for (const uint32_t index : spec->gpus) {
    const Gpu gpu = index < host.size() ? host[index] : Gpu{"", {"nvidia" + std::to_string(index)}};
    own.insert(own.end(), gpu.devices.begin(), gpu.devices.end());
    if (!gpu.uuid.empty()) spec->gpu_uuids.push_back(gpu.uuid);
  }
}

std::vector<std::string> rules_against_gpus(const ShepherdSpec& spec, const std::string& dev) {
  std::set<std::string> closed(spec.host_gpu_devices.begin(), spec.host_gpu_devices.end());
  // Also cards that the worker does not offer, or has not noticed yet.
  for (const std::string& name : gpu_files_in(dev)) closed.insert(name);
  for (const std::string& name : spec.gpu_devices) closed.erase(name);
  std::vector<std::string> rules;
  for (const std::string& name : closed) {
    struct stat st;
    if (stat((dev + "/" + name).c_str(), &st) != 0 || !S_ISCHR(st.st_mode)) continue;
    rules.push_back("c " + std::to_string(major(st.st_rdev)) + ":" +
                    std::to_string(minor(st.st_rdev)) + " rwm");
  }
  return rules;
}

void tell_gpus(const ShepherdSpec& spec, bool ruled, std::vector<std::string>* env) {
  // Both vendors' libraries number only the GPUs that they can open.
  std::vector<std::string> numbers;
  for (size_t i = 0; i < spec.gpus.size(); ++i)
    numbers.push_back(std::to_string(ruled ? i : spec.gpus[i]));
  const std::string list = joined(spec.gpu_uuids.empty() ? numbers : spec.gpu_uuids);
  if (spec.amd_gpus) {
    // HIP_VISIBLE_DEVICES would select again among these, so it stays unset.
    env->push_back("ROCR_VISIBLE_DEVICES=" + list);
    return;
  }
  env->push_back("CUDA_VISIBLE_DEVICES=" + list);
  env->push_back("CUDA_DEVICE_ORDER=PCI_BUS_ID");  // else the fastest has number 0
}

}  // namespace xce::worker
