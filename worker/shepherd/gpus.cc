#include "worker/shepherd/gpus.h"

#include <dirent.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <functional>
#include <sstream>

#include "worker/shepherd/process_tree.h"

namespace xce::worker {
namespace {

std::string joined(const std::vector<uint32_t>& numbers) {
  std::string text;
  for (const uint32_t number : numbers) text += (text.empty() ? "" : ",") + std::to_string(number);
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

// Whether a device of that name gives access to a gpu that is none of `own`: nvidia0 and so on are
// one each, kfd is for all of AMD's.
bool is_anothers(const std::string& name, const std::vector<uint32_t>& own) {
  if (name == "kfd") return own.empty();
  const int64_t number = nvidia_number(name);
  return number >= 0 && std::find(own.begin(), own.end(), number) == own.end();
}

std::vector<Gpu> find_amd(const std::string& root) {
  std::vector<Gpu> gpus;
  const std::string nodes = root + "/sys/class/kfd/kfd/topology/nodes";
  for (const std::string& node : entries(nodes)) {
    const std::string properties = read_small_file(nodes + "/" + node + "/properties");
    const uint32_t render = number_of(properties, "drm_render_minor ");
    if (render == 0) continue;  // processors are nodes, too
    gpus.push_back({gpu_type(read_small_file(root + "/sys/class/drm/renderD" +
                                             std::to_string(render) + "/device/product_name")),
                    static_cast<uint32_t>(gpus.size())});
  }
  return gpus;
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
    gpus.push_back({gpu_type(value_of(about, "Model:")), number_of(about, "Device Minor:")});
  }
  if (gpus.empty()) gpus = find_amd(root);
  if (!gpus.empty()) return gpus;
  for (const std::string& name : entries(root + "/dev"))
    if (nvidia_number(name) >= 0) gpus.push_back({"", static_cast<uint32_t>(nvidia_number(name))});
  return gpus;
}

std::vector<std::string> rules_against_gpus(const std::vector<uint32_t>& own,
                                            const std::string& dev) {
  const std::vector<Gpu> gpus = own.empty() ? std::vector<Gpu>() : find_gpus();
  std::vector<uint32_t> devices;
  for (const uint32_t number : own)
    devices.push_back(number < gpus.size() ? gpus[number].device : number);
  std::vector<std::string> rules;
  const auto closed = [&](const std::string& name) { return is_anothers(name, devices); };
  for (const std::string& name : entries(dev, closed)) {
    struct stat st;
    if (stat((dev + "/" + name).c_str(), &st) != 0 || !S_ISCHR(st.st_mode)) continue;
    rules.push_back("c " + std::to_string(major(st.st_rdev)) + ":" +
                    std::to_string(minor(st.st_rdev)) + " rwm");
  }
  return rules;
}

void tell_gpus(const std::vector<uint32_t>& own, bool ruled, std::vector<std::string>* env) {
  std::vector<uint32_t> places(own.size());  // among those that can be seen
  for (uint32_t i = 0; i < places.size(); ++i) places[i] = i;
  env->push_back("CUDA_VISIBLE_DEVICES=" + joined(ruled ? places : own));
  env->push_back("CUDA_DEVICE_ORDER=PCI_BUS_ID");  // else the fastest has number 0
  env->push_back("ROCR_VISIBLE_DEVICES=" + joined(own));
  env->push_back("HIP_VISIBLE_DEVICES=" + joined(places));  // counts among those of ROCR
}

}  // namespace xce::worker
