// The rules for the names of queues, reservations, accounts, QOS and licenses. PURE.
#ifndef XCE_MODEL_CONFIGURATION_RECORD_NAME_H_
#define XCE_MODEL_CONFIGURATION_RECORD_NAME_H_

#include <algorithm>
#include <string>

#include "absl/strings/ascii.h"

namespace xce {

inline bool is_good_name(const std::string& name) {
  return !name.empty() && name.size() <= 64 &&
         std::all_of(name.begin(), name.end(), [](unsigned char c) {
           return absl::ascii_isalnum(c) || c == '-' || c == '_' || c == '.';
         });
}

// "matlab", "matlab@server".
inline bool is_qualified_name(const std::string& name) {
  const size_t at = name.find('@');
  return is_good_name(name.substr(0, at)) &&
         (at == std::string::npos || is_good_name(name.substr(at + 1)));
}

inline bool is_account_name(const std::string& name) {
  return name.size() <= 64 && is_qualified_name(name);
}

}  // namespace xce

#endif  // XCE_MODEL_CONFIGURATION_RECORD_NAME_H_
