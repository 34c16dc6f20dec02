// Columns of a sample sheet in the names of output files, as in "logs/%{SAMPLE}.out". PURE.
#ifndef XCE_SUBMISSION_SHEET_OUTPUT_NAMES_H_
#define XCE_SUBMISSION_SHEET_OUTPUT_NAMES_H_

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace xce {

// Replaces each %{NAME} by `replacement(NAME)`, unless that is empty. Other patterns stay as they
// are, and so does %%{NAME}.
std::string replace_column_patterns(
    std::string_view pattern,
    const std::function<std::optional<std::string>(std::string_view name)>& replacement);

// A cell as a part of a pattern. It cannot lead into another directory or form a pattern itself.
std::string cell_in_pattern(std::string_view cell);

// Fills in the cells of one task. `env` has the variables of its row.
std::string with_row_cells(std::string_view pattern, const std::vector<std::string>& env);

}  // namespace xce

#endif  // XCE_SUBMISSION_SHEET_OUTPUT_NAMES_H_
