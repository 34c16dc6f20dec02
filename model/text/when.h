// Points in time as people type them. Reads the time zone; "now" is an argument.
#ifndef XCE_MODEL_TEXT_WHEN_H_
#define XCE_MODEL_TEXT_WHEN_H_

#include <cstdint>
#include <string_view>

#include "absl/status/statusor.h"

namespace xce::cli {

// parse_time_ms() in local time. The error shows what would be right.
absl::StatusOr<int64_t> parse_when(std::string_view text, int64_t now_ms);
// The same for times to come: "2h" and "+2h" are from now on, and a time of day that has passed is
// tomorrow's.
absl::StatusOr<int64_t> parse_ahead(std::string_view text, int64_t now_ms);

}  // namespace xce::cli

#endif  // XCE_MODEL_TEXT_WHEN_H_
