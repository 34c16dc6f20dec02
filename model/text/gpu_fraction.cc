#include "model/text/gpu_fraction.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "model/types/gpu_fractions.h"

namespace xce::cli {

absl::StatusOr<std::optional<Gres>> parse_gpu_fraction(const std::string& text) {
  const size_t colon = text.rfind(':');
  const std::string name = text.substr(0, colon), number = text.substr(colon + 1);
  if (!is_gpu(name) || number.find('.') == std::string::npos ||
      number.find_first_not_of("0123456789.") != std::string::npos) {
    return std::optional<Gres>();
  }
  double fraction = 0;
  if (!absl::SimpleAtod(number, &fraction) || fraction * kWholeDevicePpm < kMinFractionPpm ||
      fraction * kWholeDevicePpm > kWholeDevicePpm - 1 || name.back() == ':' ||
      std::count(name.begin(), name.end(), ':') > 1) {
    return absl::InvalidArgumentError(
        absl::StrCat("'", text,
                     "' is not a valid fraction of a GPU; it must be at least 0.001 and less than "
                     "1, such as gpu:0.25 or gpu:h100:0.5"));
  }
  return std::optional(Gres{name, 1, {}, to_ppm(fraction)});
}

}  // namespace xce::cli
