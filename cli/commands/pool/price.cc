#include "cli/commands/pool/price.h"

#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "model/configuration/pool_rules.h"
#include "model/text/words.h"

namespace xce::cli {

absl::StatusOr<uint64_t> parse_price_micros(const std::string& text) {
  constexpr size_t kDecimalPlaces = 6;
  const std::pair<std::string, std::string> parts = absl::StrSplit(text, absl::MaxSplits('.', 1));
  std::string digits = parts.first + parts.second;
  if (digits.empty() || digits.find_first_not_of("0123456789") != std::string::npos ||
      parts.second.size() > kDecimalPlaces)
    return absl::InvalidArgumentError(absl::StrCat(
        "'", printable(text),
        "' is not a valid price; use a number with at most six decimal places, such as 0.35"));
  digits.append(kDecimalPlaces - parts.second.size(), '0');
  uint64_t micros = 0;
  if (!absl::SimpleAtoi(digits, &micros))
    return absl::InvalidArgumentError(absl::StrCat("the price ", text, " is too large"));
  return micros;
}

absl::StatusOr<uint64_t> parse_spending_limit_micros(const std::string& text) {
  absl::StatusOr<uint64_t> micros = parse_price_micros(text);
  if (!micros.ok() || *micros != 0) return micros;
  return absl::InvalidArgumentError(
      "a spending limit cannot be 0; use 'unlimited', or set the pool's maximum to 0");
}

std::string price_text(uint64_t micros) {
  std::string text = absl::StrFormat("%d.%06d", micros / kMicrosPerUnit, micros % kMicrosPerUnit);
  while (text.back() == '0' && text[text.size() - 3] != '.') text.pop_back();
  return text;
}

std::string cost_text(uint64_t micros) {
  const uint64_t hundredths = (micros / (kMicrosPerUnit / 200) + 1) / 2;
  return absl::StrFormat("%d.%02d", hundredths / 100, hundredths % 100);
}

}  // namespace xce::cli
