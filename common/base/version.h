// The release that this program is, and the version by which controllers of several releases apply
// the log together (docs/internals/storage.md). PURE.
#ifndef XCE_COMMON_BASE_VERSION_H_
#define XCE_COMMON_BASE_VERSION_H_

#include <cstdint>
#include <string>

namespace xce {

// "0.2.0": the file VERSION, stamped by the build.
extern const char kRelease[];

// What `program --version` prints: "xce 0.8.0", or "xce 0.8.0 (development build)".
std::string version_line(const std::string& program);

// The first two numbers of a release, as 100 * first + second: 2 for 0.2.0 and 0.2.1, 103 for 1.3.0.
// Releases that differ in their third number alone apply every log entry alike.
using ClusterVersion = uint16_t;
inline constexpr ClusterVersion kFirstVersion = 2;  // at which the logs of 0.2 to 0.7 begin

ClusterVersion version_of(const std::string& release);  // 0: that names no release
inline ClusterVersion own_version() {
  static const ClusterVersion version = version_of(kRelease);
  return version;
}
std::string version_text(ClusterVersion version);  // "0.2"
// Why this program can take no part in a cluster of that version, and what to do.
std::string too_old(ClusterVersion cluster);

}  // namespace xce

#endif  // XCE_COMMON_BASE_VERSION_H_
