// Rows of a sample sheet that are probably not samples: the real header below some notes, units,
// totals and footnotes. Any of them could be a sample, so they are refused instead of skipped.
#ifndef XCE_SUBMISSION_NATIVE_DOUBTFUL_ROWS_H_
#define XCE_SUBMISSION_NATIVE_DOUBTFUL_ROWS_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace xce::cli {

// Whether the row begins with "Total:" or "Total (12 samples)", for example, but not "Total RNA".
bool has_total_label(const std::vector<std::string>& row);

// Whether two cells are most likely of one series: "SRR001" and "SRR002", or two paths.
bool is_of_same_series(const std::string& cell, const std::string& other);

// Such as "Sample ID".
bool is_usual_heading(const std::string& cell);

// Whether a cell shows that the row is a sample like the next one, which must exist.
bool resembles_next_row(const std::vector<std::vector<std::string>>& rows, size_t row);

struct DoubtfulRow {
  size_t row = 0;
  const char* doubt = "";  // "looks like a total; remove it"
};
// There must be rows, all of one width.
std::optional<DoubtfulRow> first_doubtful_row(const std::vector<std::vector<std::string>>& rows);

}  // namespace xce::cli

#endif  // XCE_SUBMISSION_NATIVE_DOUBTFUL_ROWS_H_
