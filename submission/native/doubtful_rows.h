// Rows of a sample sheet that become tasks, but are probably not samples: the real header below
// some notes, units, totals and footnotes. Any of them could be a sample, so they only get warnings.
#ifndef XCE_SUBMISSION_NATIVE_DOUBTFUL_ROWS_H_
#define XCE_SUBMISSION_NATIVE_DOUBTFUL_ROWS_H_

#include <string>
#include <vector>

namespace xce::cli {

// Whether the row begins with "Total:" or "Total (12 samples)", for example, but not "Total RNA".
bool has_total_label(const std::vector<std::string>& row);

// Whether two cells are most likely of one series: "SRR001" and "SRR002", or two paths.
bool is_of_same_series(const std::string& cell, const std::string& other);

// There must be rows, all of one width. `lines` has the line of each in the file `name`.
void warn_of_doubtful_rows(const std::string& name,
                           const std::vector<std::vector<std::string>>& rows,
                           const std::vector<int>& lines, std::vector<std::string>* warnings);

}  // namespace xce::cli

#endif  // XCE_SUBMISSION_NATIVE_DOUBTFUL_ROWS_H_
