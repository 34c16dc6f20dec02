// Times that Slurm's users would write in minutes.
#ifndef XCE_MODEL_TEXT_TIME_LIMIT_H_
#define XCE_MODEL_TEXT_TIME_LIMIT_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"

namespace xce::cli {

// As parse_duration_s, but refuses a plain number, which Slurm reads as minutes, and XCE's other
// options as seconds.
absl::StatusOr<uint32_t> parse_time_limit(const std::string& text);

}  // namespace xce::cli

#endif  // XCE_MODEL_TEXT_TIME_LIMIT_H_
