// Sizes in bytes, read and written without rounding to MiB. No I/O.
#ifndef XCE_CLI_COMMANDS_CONFIG_SIZES_H_
#define XCE_CLI_COMMANDS_CONFIG_SIZES_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"

namespace xce::cli {

inline constexpr uint64_t kBytesPerMiB = uint64_t{1} << 20;

// Accepts what parse_memory_mb() accepts. Rounds a fraction of a byte up.
absl::StatusOr<uint64_t> parse_size_bytes(const std::string& text);

// "256M", "1.5G" or "300K". "" if no unit expresses the size exactly, or it is 4096T or more.
std::string exact_size_text(uint64_t bytes);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_CONFIG_SIZES_H_
