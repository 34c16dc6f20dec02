// The text of a user's scrontab, and the job scripts that hold it. PURE.
//
// Each entry is a recurring job. Its script ends with a copy of the whole table, so the cluster needs
// no other place to store it.
#ifndef XCE_FRONTEND_TEXT_CRONTAB_H_
#define XCE_FRONTEND_TEXT_CRONTAB_H_

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace xce::slurm {

struct CronEntry {
  size_t line = 0;  // counted from 1
  std::string calendar, command;
  std::vector<std::string> options;    // of the #SCRON lines since the previous entry
  std::vector<std::string> variables;  // KEY=VALUE, of all lines above
};

// InvalidArgument names the line that is wrong, or the limit that the table exceeds.
absl::StatusOr<std::vector<CronEntry>> parse_crontab(const std::string& table);

std::string cron_script(const CronEntry& entry, const std::string& table);

struct StoredCrontab {
  size_t line = 0;  // of the script's entry
  std::string table;
};
// Empty if cron_script() did not make the script.
std::optional<StoredCrontab> stored_crontab(const std::string& script);

// Comments out the entries that are not on one of these lines.
std::string with_disabled_entries(const std::string& table, const std::set<size_t>& active);

}  // namespace xce::slurm

#endif  // XCE_FRONTEND_TEXT_CRONTAB_H_
