#include "submission/native/sample_sheet.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <numeric>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "common/base/status_macros.h"
#include "model/text/words.h"
#include "model/types/array_spec.h"
#include "submission/native/delimited_text.h"
#include "submission/native/doubtful_rows.h"
#include "submission/native/sheet_sections.h"
#include "submission/sheet/output_names.h"

namespace xce::cli {
namespace {

using TextRecords = std::vector<TextRecord>;
using RecordIterator = TextRecords::const_iterator;

constexpr size_t kMaxColumnNameBytes = 64;
constexpr size_t kMaxSheetRecords = size_t{2} * kMaxArrayTasks;  // leaves room for comments
constexpr size_t kMaxRowBytes = size_t{256} << 10;  // leaves room in a process's environment

template <typename... Parts>
absl::Status sheet_error(int line, const Parts&... parts) {
  return absl::InvalidArgumentError(absl::StrCat(line, ": ", parts...));
}

std::string cell_text(const std::string& cell) {
  return absl::StrCat("'", printable(cell.substr(0, kMaxColumnNameBytes)), "'");
}

// The median number of cells. Unlike the width of the first line, titles do not change it.
size_t usual_width(const TextRecords& records) {
  std::vector<size_t> widths;
  for (const TextRecord& record : records) widths.push_back(record.written);
  std::sort(widths.begin(), widths.end());
  return widths.empty() ? 0 : widths[widths.size() / 2];
}

// The same without the delimiters that end rows but need not end their header.
size_t filled_width(const TextRecords& records) {
  size_t widest = 0;
  for (const TextRecord& record : records) widest = std::max(widest, record.cells.size());
  return std::min(usual_width(records), widest);
}

bool is_comment(const TextRecord& record) { return absl::StartsWith(record.cells[0], "#"); }

// A comment as wide as a row needs a blank after its '#', because "#SampleID" is a column name and
// "#12" a value. "#q2:" begins a directive of QIIME 2.
bool is_comment_among(const TextRecord& record, size_t width) {
  if (absl::StartsWith(record.cells[0], "#q2:")) return true;
  return is_comment(record) &&
         (record.written < width || (width > 1 && absl::StartsWith(record.cells[0], "# ")));
}

// Whether a blank line follows the record, in a sheet that does not have one after every row.
bool is_set_apart(RecordIterator record, RecordIterator end) {
  return end - record > 2 && record->line + 1 < record[1].line &&
         record[1].line + 1 == record[2].line;
}

// Skips titles and comments. A title has one cell, and is padded with empty cells, set apart by a
// blank line, or followed by a usual heading. Otherwise it could be the header of a single column.
RecordIterator find_header(const TextRecords& records) {
  const size_t width = filled_width(records);
  const auto header = std::find_if(records.begin(), records.end(), [width](const TextRecord& one) {
    return one.cells.size() > 1 && !is_comment_among(one, width);
  });
  if (width < 2 || header == records.begin() || header == records.end()) return records.begin();
  const TextRecord& above = *std::prev(header);
  const bool is_lone_title = header - records.begin() == 1 && is_usual_heading(header->cells[0]) &&
                             !is_usual_heading(above.cells[0]);
  const bool is_title =
      above.written > 1 || above.line + 1 < header->line || is_comment(above) || is_lone_title;
  return is_title ? header : records.begin();
}

// Removes a first line such as "sep=;", which gives Excel the delimiter, and returns that.
std::optional<char> take_declared_delimiter(std::string* text) {
  const std::string first = text->substr(0, text->find('\n'));
  const size_t at = absl::StartsWith(first, "\"") ? 1 : 0;
  if (first.size() != 5 + 2 * at || !absl::StartsWithIgnoreCase(first.substr(at), "sep=")) {
    return std::nullopt;
  }
  text->erase(0, first.size());  // its line end stays, so that line numbers do
  return first[at + 4];
}

// How well a delimiter explains a text: whether it splits the header, how many rows then have the
// same width, and that width.
std::pair<size_t, size_t> delimiter_score(const TextRecords& records) {
  if (records.empty()) return {0, 0};
  const auto header = find_header(records);
  if (header->written < 2) return {0, 0};
  return {
      std::count_if(header, records.end(),
                    [&header](const TextRecord& row) { return row.written == header->written; }),
      header->written};
}

// A sheet whose header has no delimiter has one column, unless that header is really a title.
absl::StatusOr<TextRecords> single_column(const std::string& text) {
  for (const char delimiter : {'\t', ';'}) {
    auto records = split_records(text, delimiter, kMaxSheetRecords);
    if (records.ok() && usual_width(*records) > 1) return records;  // its rows are then refused
  }
  return split_records(text, ',', kMaxSheetRecords);
}

absl::StatusOr<TextRecords> split_sheet(std::string text) {
  if (const auto declared = take_declared_delimiter(&text))
    return split_records(text, *declared, kMaxSheetRecords);
  const std::string first_line = text.substr(0, text.find('\n'));
  std::optional<TextRecords> best;
  std::pair<size_t, size_t> best_score{0, 0};
  bool tied = false;
  absl::Status likely_error;
  for (const char delimiter : {'\t', ',', ';', '|'}) {
    auto records = split_records(text, delimiter, kMaxSheetRecords);
    if (!records.ok()) {
      if (absl::StrContains(first_line, delimiter)) likely_error.Update(records.status());
      continue;
    }
    const auto score = delimiter_score(*records);
    if (score.first == 0 || score < best_score) continue;
    if (delimiter == '\t' && score.first > 1) return records;  // cells rarely contain tabs
    tied = score == best_score;
    best_score = score;
    best = *std::move(records);
  }
  if (tied) {
    return sheet_error(1, "cannot tell which character separates the columns; add a first line ",
                       "such as sep=; or save the sheet as TSV");
  }
  if (best) return *std::move(best);
  RETURN_IF_ERROR(likely_error);
  return single_column(text);
}

// "Sample ID" becomes SAMPLE_ID. A column without ASCII letters or digits is named by its number.
std::string variable_name(const std::string& heading, size_t column) {
  std::string name;
  bool gap = false;
  for (const char c : heading) {
    if (!absl::ascii_isalnum(c)) {
      gap = true;
      continue;
    }
    if (std::exchange(gap, false) && !name.empty()) name += '_';
    name += absl::ascii_toupper(c);
  }
  return name.empty() ? absl::StrCat("COLUMN_", column + 1) : name.substr(0, kMaxColumnNameBytes);
}

absl::StatusOr<std::vector<std::string>> column_names(const TextRecord& header, size_t width) {
  if (width > kMaxSheetColumns) {
    return sheet_error(header.line, "the sheet has ", width, " columns; the limit is ",
                       kMaxSheetColumns);
  }
  std::vector<std::string> headings = header.cells;
  if (std::all_of(headings.begin(), headings.end(), [](const std::string& heading) {
        double number = 0;
        return absl::SimpleAtod(heading, &number);
      })) {
    return sheet_error(header.line, "the first row has only numbers; add a row of column names");
  }
  headings.resize(width);
  std::vector<std::string> names;
  std::map<std::string, size_t> columns;
  for (size_t i = 0; i < width; ++i) {
    names.push_back(variable_name(headings[i], i));
    const auto [other, fresh] = columns.emplace(names.back(), i);
    if (fresh) continue;
    return sheet_error(header.line, "the columns ", cell_text(headings[other->second]), " and ",
                       cell_text(headings[i]), " would both set ", kRowVariablePrefix, names.back(),
                       "; rename one of them");
  }
  return names;
}

absl::Status check_row(const TextRecord& row, const TextRecord& header) {
  if (row.cells.size() > header.written) {
    return sheet_error(row.line, "this row has ", row.cells.size(),
                       " cells, but the header on line ", header.line, " has ", header.written,
                       "; quote cells that contain the delimiter, and remove any title above the "
                       "header");
  }
  if (row.written < header.cells.size()) {
    return sheet_error(row.line, "this row has ", count_words(row.written, "cell", "cells"),
                       ", but the header on line ", header.line, " has ", header.cells.size(),
                       "; add the missing cells, even if they are empty, or remove the row");
  }
  if (row.cells == header.cells) {
    return sheet_error(row.line, "this row repeats the header; remove it");
  }
  size_t bytes = 0;
  for (const std::string& cell : row.cells) {
    bytes += cell.size();
    if (cell.size() <= kMaxCellBytes && bytes <= kMaxRowBytes) continue;
    return sheet_error(row.line, "this row is too large: the limits are ", kMaxCellBytes >> 10,
                       " KiB per cell and ", kMaxRowBytes >> 10, " KiB per row");
  }
  return absl::OkStatus();
}

// Refuses a header that may be a row or a title. `rows` have one width.
absl::Status check_header(RecordIterator header, RecordIterator end,
                          const std::vector<std::vector<std::string>>& rows) {
  const std::vector<std::string>& headings = header->cells;
  const size_t width = rows[0].size();
  for (size_t column = 0; column < headings.size(); ++column) {
    if (!is_of_same_series(headings[column], rows[0][column])) continue;
    return sheet_error(header->line, "the header looks like a row, because of ",
                       cell_text(headings[column]),
                       "; add a line of column names above it, or rename that column");
  }
  // The first of several columns often has no name, because it numbers the rows.
  for (size_t column = width > 1 ? 1 : 0; column < width; ++column) {
    const bool has_name =
        column < headings.size() && !absl::c_all_of(headings[column], absl::ascii_ispunct);
    if (has_name || absl::c_all_of(rows, [column](const auto& row) { return row[column].empty(); }))
      continue;
    return sheet_error(header->line, "the header has no name for column ", column + 1,
                       "; name it, or remove the lines above the real header");
  }
  const std::string& first = headings[0];
  const bool may_precede_header = is_set_apart(header, end) && rows.size() > 1 &&
                                  !is_usual_heading(first) && !resembles_next_row(rows, 0);
  // As in "Liver study", "subject", "S01", "S02".
  const bool heads_a_label = width == 1 && rows.size() > 2 && absl::StrContains(first, ' ') &&
                             !is_usual_heading(first) && !resembles_next_row(rows, 0) &&
                             is_of_same_series(rows[1][0], rows[2][0]);
  if (absl::StrContains(first + " ", ": ") || may_precede_header || heads_a_label ||
      (width == 1 && absl::StartsWith(first, "# "))) {
    return sheet_error(header->line, "this line could be a title or the header; remove it, or ",
                       may_precede_header ? "the empty line below it" : "rename its first column");
  }
  return absl::OkStatus();
}

// Errors begin with a line number.
absl::StatusOr<SampleSheet> sheet_of_records(const TextRecords& records, bool rows_are_chosen) {
  if (records.empty()) return sheet_error(1, "the sheet is empty");
  const auto header = find_header(records);
  std::vector<int> lines;  // of the rows
  SampleSheet sheet;
  size_t width = header->cells.size();
  const size_t unpadded = std::min(header->written, std::max<size_t>(width, 2));
  for (auto row = std::next(header); row != records.end(); ++row) {
    if (is_comment_among(*row, unpadded)) continue;
    RETURN_IF_ERROR(check_row(*row, *header));
    width = std::max(width, row->cells.size());
    lines.push_back(row->line);
    sheet.rows.push_back(row->cells);
  }
  if (sheet.rows.empty()) return sheet_error(header->line, "the sheet has a header but no rows");
  if (sheet.rows.size() > kMaxArrayTasks || sheet.rows.size() * width > kMaxSheetBytes) {
    return sheet_error(header->line, "the sheet is too large: the limits are ", kMaxArrayTasks,
                       " rows and ", kMaxSheetBytes, " cells; split it");
  }
  ASSIGN_OR_RETURN(sheet.columns, column_names(*header, width));
  for (std::vector<std::string>& row : sheet.rows) row.resize(width);
  RETURN_IF_ERROR(check_header(header, records.end(), sheet.rows));
  const std::optional<DoubtfulRow> odd =
      rows_are_chosen ? std::nullopt : first_doubtful_row(sheet.rows);
  if (!odd) return sheet;
  return sheet_error(lines[odd->row], "this row ", odd->doubt,
                     ". If every row is a task, say so with --array 1-", sheet.rows.size());
}

// Rewrites %{Sample ID} as %{SAMPLE_ID}, which is what workers look up. Sets *found if there is any.
// A name that is not a column stays as it is.
std::string with_exact_columns(const std::string& pattern, const std::vector<std::string>& columns,
                               bool* found) {
  const auto exact = [&](std::string_view typed) -> std::optional<std::string> {
    std::string name = variable_name(std::string(typed), 0);
    const auto is_known = [&] { return std::count(columns.begin(), columns.end(), name) != 0; };
    if (!is_known()) name = std::string(absl::StripPrefix(name, kRowVariablePrefix));
    if (!is_known()) return std::nullopt;
    *found = true;
    return "%{" + name + "}";
  };
  return replace_column_patterns(pattern, exact);
}

}  // namespace

absl::StatusOr<SampleSheet> read_sample_sheet(const std::string& name, std::string_view bytes,
                                              bool rows_are_chosen, int* header_line) {
  if (bytes.size() > kMaxSheetBytes) {
    return absl::InvalidArgumentError(
        absl::StrCat(name, " is too large: a sample sheet is limited to ", kMaxSheetBytes >> 20,
                     " MiB; split it, or remove columns"));
  }
  ASSIGN_OR_RETURN(std::string text, decode_text(name, bytes));
  const absl::Status section = keep_sample_section(&text);
  const auto records = section.ok() ? split_sheet(std::move(text)) : section;
  auto sheet = records.ok() ? sheet_of_records(*records, rows_are_chosen) : records.status();
  if (!sheet.ok()) {
    return absl::InvalidArgumentError(absl::StrCat(name, ":", sheet.status().message()));
  }
  if (header_line != nullptr) *header_line = find_header(*records)->line;
  return sheet;
}

absl::Status attach_sheet(const SampleSheet& sheet, JobSpec* spec) {
  std::vector<uint32_t> indices = spec->array;
  for (const uint32_t index : indices) {
    if (index >= 1 && index <= sheet.rows.size()) continue;
    return absl::InvalidArgumentError(absl::StrCat("the sample sheet has no row for array index ",
                                                   index, "; its rows are numbered from 1 to ",
                                                   sheet.rows.size()));
  }
  if (indices.empty()) {
    indices.resize(sheet.rows.size());
    std::iota(indices.begin(), indices.end(), 1);
  }
  JobBody body = *spec->body;
  body.env = with_sheet(body.env, sheet, indices);
  JobOptions options = spec->options;
  options.sheet_columns.clear();
  for (const std::string& name : sheet.columns) {
    options.sheet_columns.push_back(kRowVariablePrefix + name);
  }
  for (Rare<std::string>* const path : {&spec->stdout_path, &spec->stderr_path}) {
    *path = with_exact_columns(*path, sheet.columns, &options.output_columns);
  }
  spec->array = std::move(indices);
  spec->body = std::make_shared<const JobBody>(std::move(body));
  spec->options = std::move(options);
  return absl::OkStatus();
}

}  // namespace xce::cli
