// Finds where the last lines of a job's output begin, without reading all of it.
#ifndef XCE_CLI_COMMANDS_JOBS_OUTPUT_TAIL_H_
#define XCE_CLI_COMMANDS_JOBS_OUTPUT_TAIL_H_

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "common/base/status_macros.h"

namespace xce::cli {

// Returns up to `limit` bytes from `offset` on. Fewer bytes mean that the output ends there.
using ReadOutput = std::function<absl::StatusOr<std::string>(uint64_t offset, uint32_t limit)>;

// Returns the size of the output, with a number of reads that is logarithmic in it.
inline absl::StatusOr<uint64_t> output_size(const ReadOutput& read, uint32_t chunk) {
  uint64_t low = 0, high = UINT64_MAX;  // the size is within [low, high]
  while (low < high) {
    const uint64_t at = high == UINT64_MAX ? 2 * low : low + (high - low) / 2;
    ASSIGN_OR_RETURN(const std::string bytes, read(at, chunk));
    if (bytes.empty()) {
      high = at;
    } else if (low = at + bytes.size(); bytes.size() < chunk) {
      break;
    }
  }
  return low;
}

// Returns the offset of the first of the last `lines` lines. An unfinished line counts as one.
inline absl::StatusOr<uint64_t> tail_offset(const ReadOutput& read, uint32_t chunk,
                                            uint64_t lines) {
  ASSIGN_OR_RETURN(const uint64_t size, output_size(read, chunk));
  if (lines == 0 || size == 0) return size;
  for (uint64_t end = size - 1; end > 0;) {  // a final newline starts no line
    const uint64_t start = end - std::min<uint64_t>(end, chunk);
    ASSIGN_OR_RETURN(const std::string bytes, read(start, static_cast<uint32_t>(end - start)));
    for (size_t i = bytes.size(); i > 0; --i)
      if (bytes[i - 1] == '\n' && --lines == 0) return start + i;
    end = start;
  }
  return 0;
}

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_JOBS_OUTPUT_TAIL_H_
