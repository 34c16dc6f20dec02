#include "model/text/time_limit.h"

#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "model/text/parse.h"

namespace xce::cli {

absl::StatusOr<uint32_t> parse_time_limit(const std::string& text) {
  ASSIGN_OR_RETURN(const uint32_t seconds, parse_duration_s(text));
  if (text.find_first_not_of(".0123456789") != text.npos) return seconds;
  return absl::InvalidArgumentError(absl::StrCat("'", text, "' has no unit; write ", text,
                                                 "s for seconds, or ", text, "m for minutes"));
}

}  // namespace xce::cli
