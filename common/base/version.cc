#include "common/base/version.h"

#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace xce {

std::string version_line(const std::string& program) {
#ifdef XCE_RELEASE_BUILD
  return absl::StrCat(program, " ", kRelease);
#else
  return absl::StrCat(program, " ", kRelease, " (development build)");
#endif
}

ClusterVersion version_of(const std::string& release) {
  const std::vector<std::string> parts = absl::StrSplit(release, '.');
  uint32_t major = 0, minor = 0;
  if (parts.size() != 3 || !absl::SimpleAtoi(parts[0], &major) ||
      !absl::SimpleAtoi(parts[1], &minor) || major > 600 || minor > 99)
    return 0;
  return static_cast<ClusterVersion>(100 * major + minor);
}

std::string version_text(ClusterVersion version) {
  return absl::StrCat(version / 100, ".", version % 100);
}

std::string too_old(ClusterVersion cluster) {
  return absl::StrCat("the cluster's version is ", version_text(cluster),
                      ", but this controller runs release ", kRelease, "; upgrade it to release ",
                      version_text(cluster), " or later");
}

}  // namespace xce
