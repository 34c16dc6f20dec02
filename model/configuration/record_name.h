// The rule for the names of queues, reservations, accounts and QOS. PURE.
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

}  // namespace xce

#endif  // XCE_MODEL_CONFIGURATION_RECORD_NAME_H_
