// Points in time as Slurm's commands take them. Reads the time zone; "now" is an argument.
#ifndef XCE_SUBMISSION_SLURM_WHEN_H_
#define XCE_SUBMISSION_SLURM_WHEN_H_

#include <cstdint>
#include <string_view>

#include "absl/status/statusor.h"

namespace xce::slurm {

// "now", "now+1hour", "now-60", "today", "tomorrow", "yesterday", "midnight", "noon", "16:00",
// "4:30pm", "2027-01-20", "2027-01-20T12:34:56", "01/20/27", "01/20-12:34", "012027", in local
// time, or "2027-01-20T12:34+01:00" and "uts1800000000", as milliseconds since the epoch. ahead: a
// time of day, or a day of the year, that has passed is the next one (--begin); else it is that of
// today, or of the last twelve months.
absl::StatusOr<int64_t> parse_when(std::string_view text, int64_t now_ms, bool ahead = false);

}  // namespace xce::slurm

#endif  // XCE_SUBMISSION_SLURM_WHEN_H_
