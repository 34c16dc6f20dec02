// Sites as text, so that a saved site does not change with the generators. PURE.
//
//   # a job has its limit again by its promised time
//   site backfill=1
//   host name=n1 cpus=4 gres.0.name=gpu:a gres.0.count=2
//   job at=20s user=ann queue=mid time_limit_s=50
//
// Each line has the fields of one record that differ from their defaults. `20s` is a time after
// kBeginningMs. The comment before a site is its title.
#ifndef XCE_E2E_SIM_PLANNING_SITE_FILE_H_
#define XCE_E2E_SIM_PLANNING_SITE_FILE_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "e2e/sim/planning/site.h"

namespace xce::planning {

inline constexpr size_t kMaxSiteFileBytes = size_t{64} << 20;

struct SavedSite {
  std::string title;
  Site site;
};

// No text in the site may contain a space, and no item of a list a comma.
std::string site_text(const Site& site);
// Fails at an unknown record, field or value, and names its line.
absl::StatusOr<std::vector<SavedSite>> read_sites(absl::string_view text);

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_SITE_FILE_H_
