#include "worker/gpu/mig.h"

#include <glob.h>

#include <cstdlib>
#include <sstream>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/base/status_macros.h"
#include "worker/common/process_tree.h"

namespace xce::worker {
namespace {

std::string text_between(const std::string& text, const std::string& from, const std::string& to) {
  const size_t found = text.find(from);
  if (found == std::string::npos) return "";
  const size_t begin = found + from.size();
  const size_t end = text.find(to, begin);
  return end == std::string::npos ? "" : text.substr(begin, end - begin);
}

std::string xml_element(const std::string& xml, const std::string& name) {
  return text_between(xml, "<" + name + ">", "</" + name + ">");
}

// The first total in this part of the output, such as "<total>19968 MiB</total>"; 0: unknown.
uint64_t memory_mb_in(const std::string& xml) {
  return std::strtoull(xml_element(xml_element(xml, "fb_memory_usage"), "total").c_str(), nullptr,
                       10);
}

std::string mig_directory(const Gpu& card, const std::string& root) {
  const std::string minor = card.devices.front().substr(std::string("nvidia").size());
  return absl::StrCat(root, "/proc/driver/nvidia/capabilities/gpu", minor, "/mig");
}

// The device file that grants access to the GPU instance or compute instance in `dir`.
absl::StatusOr<std::string> capability_device(const std::string& dir) {
  const std::string minor =
      text_between(read_small_file(dir + "/access"), "DeviceFileMinor: ", "\n");
  if (minor.empty()) return absl::UnavailableError(absl::StrCat("cannot read ", dir, "/access"));
  return "nvidia-caps/nvidia-cap" + minor;
}

// Finds "  MIG 1g.20gb     Device  0: (UUID: MIG-...)" below the card's line in `nvidia-smi -L`.
absl::StatusOr<Gpu> listed_instance(const std::string& listing, const Gpu& card,
                                    const std::string& index) {
  std::istringstream lines(listing);
  bool of_card = false;
  for (std::string line; std::getline(lines, line);) {
    const std::string uuid = text_between(line, "(UUID: ", ")");
    if (absl::StartsWith(line, "GPU ")) of_card = uuid == card.uuid;
    const std::vector<std::string> words = absl::StrSplit(line, ' ', absl::SkipEmpty());
    if (!of_card || uuid.empty() || words.size() < 4 || words[0] != "MIG" ||
        words[3] != index + ":")
      continue;
    Gpu instance = card;
    instance.type = words[1];
    instance.uuid = uuid;
    return instance;
  }
  return absl::UnavailableError(
      absl::StrCat("nvidia-smi -L does not list MIG device ", index, " of ", card.uuid));
}

absl::Status add_instances(const Gpu& card, const std::string& xml, const std::string& listing,
                           const std::string& root, std::vector<Gpu>* gpus) {
  const std::vector<std::string> devices =
      absl::StrSplit(xml_element(xml, "mig_devices"), "<mig_device>");
  for (size_t i = 1; i < devices.size(); ++i) {
    ASSIGN_OR_RETURN(Gpu instance,
                     listed_instance(listing, card, xml_element(devices[i], "index")));
    instance.memory_mb = memory_mb_in(devices[i]);
    const std::string gi =
        absl::StrCat(mig_directory(card, root), "/gi", xml_element(devices[i], "gpu_instance_id"));
    const std::string ci = absl::StrCat(gi, "/ci", xml_element(devices[i], "compute_instance_id"));
    for (const std::string& dir : {gi, ci}) {
      ASSIGN_OR_RETURN(std::string device, capability_device(dir));
      instance.devices.push_back(std::move(device));
    }
    gpus->push_back(std::move(instance));
  }
  return absl::OkStatus();
}

}  // namespace

std::vector<std::string> list_mig_instances(const Gpu& card, const std::string& root) {
  glob_t found{};
  std::vector<std::string> dirs;
  if (glob((mig_directory(card, root) + "/gi*/ci*").c_str(), 0, nullptr, &found) == 0)
    dirs.assign(found.gl_pathv, found.gl_pathv + found.gl_pathc);
  globfree(&found);
  return dirs;
}

absl::StatusOr<std::vector<Gpu>> usable_devices(Gpu card, const std::string& listing,
                                                const NvidiaSmi& nvidia_smi,
                                                const std::string& root) {
  const std::string arguments = "-q -x -i " + card.bus;
  const std::string xml = nvidia_smi(arguments);
  card.uuid = xml_element(xml, "uuid");
  if (!absl::StartsWith(card.uuid, "GPU-")) {
    return absl::UnavailableError(absl::StrCat("nvidia-smi ", arguments, ": ",
                                               absl::StripAsciiWhitespace(xml).substr(0, 200)));
  }
  card.memory_mb = memory_mb_in(xml);
  if (xml_element(xml, "current_mig") != "Enabled") return std::vector<Gpu>{card};
  std::vector<Gpu> instances;
  RETURN_IF_ERROR(add_instances(card, xml, listing, root, &instances));
  return instances;
}

}  // namespace xce::worker
