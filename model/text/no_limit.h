// The words with which commands and configuration files remove a limit. PURE.
#ifndef XCE_MODEL_TEXT_NO_LIMIT_H_
#define XCE_MODEL_TEXT_NO_LIMIT_H_

#include <string>

#include "absl/strings/match.h"

namespace xce::cli {

// Only for limits. For other settings, such as a grace period, "none" is not "unlimited".
inline bool means_no_limit(const std::string& text) {
  return text == "none" || absl::EqualsIgnoreCase(text, "unlimited");
}

}  // namespace xce::cli

#endif  // XCE_MODEL_TEXT_NO_LIMIT_H_
