// Reads a sample sheet: CSV or TSV, as spreadsheets save them. docs/guide/arrays.md has the rules.
#ifndef XCE_SUBMISSION_NATIVE_SAMPLE_SHEET_H_
#define XCE_SUBMISSION_NATIVE_SAMPLE_SHEET_H_

#include <cstddef>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "model/types/job.h"
#include "submission/sheet/sheet_rows.h"

namespace xce::cli {

inline constexpr size_t kMaxSheetBytes = size_t{2} << 20;
inline constexpr size_t kMaxSheetColumns = 256;
inline constexpr size_t kMaxCellBytes = size_t{64} << 10;

// `name` is what messages call the sheet. InvalidArgument names the line and the cause. A row that
// looks like a total, units or a note is refused too, unless `rows_are_chosen`: the user has said by
// their numbers which rows are tasks. `header_line` may be null.
absl::StatusOr<SampleSheet> read_sample_sheet(const std::string& name, std::string_view bytes,
                                              bool rows_are_chosen, int* header_line = nullptr);

// Makes `spec`, which must have a body, an array with one task per row. Array indices that it
// already has select rows, counted from 1. InvalidArgument if one of those has no row.
absl::Status attach_sheet(const SampleSheet& sheet, JobSpec* spec);

}  // namespace xce::cli

#endif  // XCE_SUBMISSION_NATIVE_SAMPLE_SHEET_H_
