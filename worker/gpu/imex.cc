#include "worker/gpu/imex.h"

#include <algorithm>
#include <cstdlib>
#include <sstream>

#include "worker/common/process_tree.h"

namespace xce::worker {
namespace {

constexpr uint64_t kMaxMinors = 1 << 20;  // the kernel's limit

uint32_t number_in(const std::string& word) {
  return static_cast<uint32_t>(
      std::min<uint64_t>(std::strtoull(word.c_str(), nullptr, 10), kMaxMinors));
}

}  // namespace

ImexDriver find_imex_driver(const std::string& root) {
  ImexDriver driver;
  std::istringstream parameters(read_small_file(root + "/proc/driver/nvidia/params"));
  for (std::string before, word; parameters >> word; before = word)
    if (before == "ImexChannelCount:") driver.channels = number_in(word);
  if (driver.channels == 0) return {};
  std::istringstream devices(read_small_file(root + "/proc/devices"));
  for (std::string before, word; devices >> word; before = word)
    if (word == "nvidia-caps-imex-channels") driver.major = number_in(before);
  return driver.major == 0 ? ImexDriver() : driver;
}

uint32_t imex_channel_of(const ShepherdSpec& spec) {
  for (const Alloc& alloc : spec.job.allocs)
    if (alloc.host == spec.host) return alloc.imex_channel;
  return 0;
}

std::string imex_device(uint32_t channel, const std::string& dir) {
  return dir + "/channel" + std::to_string(channel);
}

std::vector<std::string> rules_against_imex_channels(const ShepherdSpec& spec) {
  std::vector<std::string> rules;
  const auto close = [&](uint32_t first, uint32_t end) {
    if (first >= end) return;
    rules.push_back("c " + std::to_string(spec.imex_major) + ":" + std::to_string(first) + "-" +
                    std::to_string(end - 1) + " rwm");
  };
  if (spec.imex_major == 0) return rules;
  const uint32_t own = imex_channel_of(spec);
  if (own == 0) return {"c " + std::to_string(spec.imex_major) + ":* rwm"};
  close(0, own);
  close(own + 1, spec.imex_channels);
  return rules;
}

}  // namespace xce::worker
