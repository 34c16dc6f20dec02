#include "cli/commands/config/sizes.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>

#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "model/text/parse.h"

namespace xce::cli {

absl::StatusOr<uint64_t> parse_size_bytes(const std::string& text) {
  RETURN_IF_ERROR(parse_memory_mb(text).status());
  const size_t unit = std::min(text.find_first_not_of("0123456789."), text.size());
  ASSIGN_OR_RETURN(const uint64_t kib_per_unit, parse_memory_mb("1024" + text.substr(unit)));
  const double amount = std::strtod(text.substr(0, unit).c_str(), nullptr);
  return static_cast<uint64_t>(std::ceil(amount * static_cast<double>(kib_per_unit * 1024)));
}

std::string exact_size_text(uint64_t bytes) {
  if (bytes / kBytesPerMiB > UINT32_MAX) return "";
  uint64_t unit_bytes = uint64_t{1} << 40;
  for (const char* unit : {"T", "G", "M", "K"}) {
    const uint64_t count = bytes / unit_bytes;
    if (count >= 1 && count <= UINT32_MAX && bytes % (unit_bytes / 2) == 0) {
      return absl::StrCat(count, bytes % unit_bytes == 0 ? "" : ".5", unit);
    }
    unit_bytes >>= 10;
  }
  return "";
}

}  // namespace xce::cli
