// The release of Slurm that the commands imitate. Pure. submission/layout/release_changes.h lists the
// behavior that depends on it.
#ifndef XCE_SUBMISSION_SLURM_RELEASE_H_
#define XCE_SUBMISSION_SLURM_RELEASE_H_

#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace xce::slurm {

struct Release {
  int year = 22, month = 5;

  bool at_least(int other_year, int other_month) const {
    return year != other_year ? year > other_year : month >= other_month;
  }
  int number() const { return year * 100 + month; }  // 2205
};

// The last number of the version that is reported: 8 for 22.05.8.
int micro_version(const Release& release);
// "22.05.8"
std::string version_text(const Release& release);
// "22.05"
std::string release_name(const Release& release);

// Reads "24.11". InvalidArgument lists the releases that can be imitated.
absl::StatusOr<Release> release_named(std::string_view name);
// The newest release that can be imitated and is not newer than `version`, such as "24.11.5-1", or
// else the oldest. Nothing if the text does not begin with a version.
std::optional<Release> nearest_release(std::string_view version);

}  // namespace xce::slurm

#endif  // XCE_SUBMISSION_SLURM_RELEASE_H_
