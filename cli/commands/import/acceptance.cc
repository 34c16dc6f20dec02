#include "cli/commands/import/acceptance.h"

#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace xce::cli {

absl::Status check_accepted(const ImportReport& report, const std::vector<std::string>& accepted) {
  std::set<std::string> all;
  std::set<std::string> missing;
  for (const ImportReport::Row& row : report.rows) {
    if (!row.harmful) continue;
    const std::string key = read_setting(row.slurm).key;
    all.insert(key);
    if (absl::c_none_of(accepted, [&key](const std::string& one) { return same_word(one, key); }))
      missing.insert(key);
  }
  if (missing.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "nothing was imported, because XCE would treat jobs differently from Slurm in ",
      absl::StrJoin(missing, ", "), "; see the first table, and to import anyway, add --accept ",
      absl::StrJoin(all, ",")));
}

}  // namespace xce::cli
