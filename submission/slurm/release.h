// The release of Slurm that the commands report. It also chooses the version of their JSON, and
// nothing else. PURE.
#ifndef XCE_SUBMISSION_SLURM_RELEASE_H_
#define XCE_SUBMISSION_SLURM_RELEASE_H_

#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace xce::slurm {

// The default is the oldest release that XCE supports.
struct Release {
  int year = 24, month = 11;

  int number() const { return year * 100 + month; }  // 2411
};

// The last number of the version that is reported: 5 for 24.11.5.
int micro_version(const Release& release);
// "24.11.8"
std::string version_text(const Release& release);
// "24.11"
std::string release_name(const Release& release);

// Reads "24.11". InvalidArgument lists the supported releases.
absl::StatusOr<Release> release_named(std::string_view name);
// The newest supported release that is not newer than `version`, such as "24.11.5-1", or else the
// oldest. Nothing if the text does not begin with a version.
std::optional<Release> nearest_release(std::string_view version);
// The release for a cluster's stored setting, which may be empty, or come from an older or a newer
// release of XCE.
Release release_of_setting(std::string_view stored);

}  // namespace xce::slurm

#endif  // XCE_SUBMISSION_SLURM_RELEASE_H_
