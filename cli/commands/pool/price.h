// Amounts of money, which are stored in millionths of the site's currency. PURE.
#ifndef XCE_CLI_COMMANDS_POOL_PRICE_H_
#define XCE_CLI_COMMANDS_POOL_PRICE_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"

namespace xce::cli {

// "12", "0.35" or ".5", with at most six decimal places.
absl::StatusOr<uint64_t> parse_price_micros(const std::string& text);
// The same, but not 0, which would be stored as no limit.
absl::StatusOr<uint64_t> parse_spending_limit_micros(const std::string& text);
// The exact amount, with at least two decimal places: "12.00", "0.0416".
std::string price_text(uint64_t micros);
// Rounded to two decimal places.
std::string cost_text(uint64_t micros);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_POOL_PRICE_H_
