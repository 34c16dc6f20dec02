#include "worker/gpu/imex_devices.h"

#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <string>

#include "absl/strings/str_cat.h"

namespace xce::worker {
namespace {

// Replaces an existing file in one step, because other steps of the job may be opening it.
bool create_device(const ShepherdSpec& spec, uint32_t channel) {
  const std::string path = imex_device(channel);
  const std::string fresh = absl::StrCat(kImexDir, "/.xce", channel);
  if (mkdir(kImexDir, 0755) == 0 ? chmod(kImexDir, 0755) != 0 : errno != EEXIST) return false;
  unlink(fresh.c_str());
  return mknod(fresh.c_str(), S_IFCHR | 0600, makedev(spec.imex_major, channel)) == 0 &&
         (!spec.run_as || chown(fresh.c_str(), spec.uid, spec.gid) == 0) &&
         std::rename(fresh.c_str(), path.c_str()) == 0;
}

}  // namespace

absl::Status ImexDevices::prepare(Key key, bool in_nvlink_domain, ShepherdSpec* spec) {
  const uint32_t channel = imex_channel_of(*spec);
  if (channel == 0 && !in_nvlink_domain) return absl::OkStatus();
  const ImexDriver driver = find_imex_driver();
  spec->imex_major = driver.major;
  spec->imex_channels = driver.channels;
  if (channel == 0) return absl::OkStatus();
  if (channel >= driver.channels)
    return absl::UnavailableError(absl::StrCat("the NVIDIA driver has no IMEX channel ", channel));
  if (!create_device(*spec, channel))
    return absl::UnavailableError(
        absl::StrCat("cannot create ", imex_device(channel), ": ", std::strerror(errno)));
  channels_[key] = channel;
  return absl::OkStatus();
}

void ImexDevices::restore(Key key, const ShepherdSpec& spec) {
  if (const uint32_t channel = imex_channel_of(spec); channel != 0) channels_[key] = channel;
}

void ImexDevices::release(Key key) {
  const auto held = channels_.extract(key);
  if (held.empty()) return;
  const auto is_same = [&held](const auto& other) { return other.second == held.mapped(); };
  if (std::none_of(channels_.begin(), channels_.end(), is_same))
    unlink(imex_device(held.mapped()).c_str());
}

}  // namespace xce::worker
