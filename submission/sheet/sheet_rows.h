// How a job array carries its sample sheet. PURE.
//
// The whole sheet is one entry of the array's environment, which all tasks share. Before a task
// starts, that entry is replaced by one variable per column, with the cells of the task's row. The
// variables all begin with XCE_ROW_, so that a column cannot replace a variable such as PATH.
#ifndef XCE_SUBMISSION_SHEET_SHEET_ROWS_H_
#define XCE_SUBMISSION_SHEET_SHEET_ROWS_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace xce {

inline constexpr char kRowVariablePrefix[] = "XCE_ROW_";

// No name or cell contains a NUL byte or the ASCII separators 0x1e and 0x1f.
struct SampleSheet {
  std::vector<std::string> columns;            // variable names, without kRowVariablePrefix
  std::vector<std::vector<std::string>> rows;  // one cell per column
};

// Returns `env` with the rows of these array indices, which count the rows from 1 and must exist.
// Removes an earlier sheet and inherited row variables.
std::vector<std::string> with_sheet(const std::vector<std::string>& env, const SampleSheet& sheet,
                                    const std::vector<uint32_t>& indices);

// The entry of `env` that holds the sheet; empty if there is none.
std::string_view sheet_in(const std::vector<std::string>& env);

// The sheet in `env`. `indices` gets the array index of each row.
SampleSheet rows_in(const std::vector<std::string>& env, std::vector<uint32_t>* indices);

// Returns `env` with its sheet, if any, replaced by the variables of one task.
std::vector<std::string> with_own_row(const std::vector<std::string>& env, uint32_t array_index);

}  // namespace xce

#endif  // XCE_SUBMISSION_SHEET_SHEET_ROWS_H_
