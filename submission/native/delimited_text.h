// Delimited text, such as CSV: its encoding, and its records (RFC 4180, with any kind of line end).
#ifndef XCE_SUBMISSION_NATIVE_DELIMITED_TEXT_H_
#define XCE_SUBMISSION_NATIVE_DELIMITED_TEXT_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace xce::cli {

// As plain_text, but also refuses workbooks, compressed files and control characters.
absl::StatusOr<std::string> decode_text(const std::string& name, std::string_view bytes);

// InvalidArgument if the bytes are compressed. The message continues a sentence after a file name.
absl::Status check_not_compressed(std::string_view bytes);

struct TextRecord {
  int line = 0;                    // on which it begins, counted from 1
  std::vector<std::string> cells;  // without the empty ones at the end
  size_t written = 0;              // number of cells, including those at the end
};
// Skips records that have only empty cells, and removes the blanks around cells that are not quoted.
// InvalidArgument begins with a line number. So does OutOfRange, for more than `max_records`.
absl::StatusOr<std::vector<TextRecord>> split_records(std::string_view text, char delimiter,
                                                      size_t max_records = SIZE_MAX);

}  // namespace xce::cli

#endif  // XCE_SUBMISSION_NATIVE_DELIMITED_TEXT_H_
