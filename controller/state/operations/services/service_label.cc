#include "controller/state/operations/services/service_label.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "common/base/hash.h"

namespace xce::state {

bool is_service_name(std::string_view name) {
  const auto is_allowed = [](char c) {
    return absl::ascii_islower(c) || absl::ascii_isdigit(c) || c == '-';
  };
  return !name.empty() && name.size() <= kMaxServiceNameBytes && name.front() != '-' &&
         name.back() != '-' && name.find("--") == std::string_view::npos &&
         std::all_of(name.begin(), name.end(), is_allowed);
}

std::string service_label(std::string_view user, std::string_view name) {
  constexpr size_t kKeptBytes = 16;
  if (is_service_name(user)) return std::string(name) + "--" + std::string(user);
  std::string label = std::string(name) + "--";
  for (const char c : user.substr(0, kKeptBytes))
    if (absl::ascii_isalnum(c)) label += absl::ascii_tolower(c);
  return absl::StrCat(label, "--", absl::Hex(static_cast<uint32_t>(fnv1a(user)), absl::kZeroPad8));
}

}  // namespace xce::state
