// Checks of a flag's value. They accept what CLI11's checks accept, with XCE's own messages.
#ifndef XCE_COMMON_BASE_FLAG_VALUES_H_
#define XCE_COMMON_BASE_FLAG_VALUES_H_

#include <CLI/CLI.hpp>
#include <string>
#include <type_traits>
#include <vector>

#include "absl/strings/str_cat.h"

namespace xce {

// Accepts what `check` accepts. Otherwise the message is "'VALUE' is not " and `expected`.
CLI::Validator expecting(CLI::Validator check, std::string expected);

// Accepts only these words, of which there are at least two.
CLI::Validator one_of(const std::vector<std::string>& words);

// Accepts the numbers from `min` to `max`, inclusive.
template <typename Number>
CLI::Validator in_range(Number min, Number max) {
  static_assert(std::is_integral_v<Number>);
  return expecting(CLI::Range(min, max), absl::StrCat("a whole number from ", min, " to ", max));
}

}  // namespace xce

#endif  // XCE_COMMON_BASE_FLAG_VALUES_H_
