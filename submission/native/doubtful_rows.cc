#include "submission/native/doubtful_rows.h"

#include <algorithm>
#include <cmath>
#include <initializer_list>
#include <optional>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"

namespace xce::cli {
namespace {

using SheetRow = std::vector<std::string>;
using SheetRows = std::vector<SheetRow>;

bool has_digit(const std::string& cell) {
  return std::any_of(cell.begin(), cell.end(), absl::ascii_isdigit);
}

// In lower case, without ASCII punctuation.
std::vector<std::string> words_of_cell(const std::string& cell) {
  std::string text = absl::AsciiStrToLower(cell);
  std::replace_if(text.begin(), text.end(), absl::ascii_ispunct, ' ');
  return absl::StrSplit(text, absl::ByAnyChar(" \t\n"), absl::SkipEmpty());
}

bool is_one_of(const std::string& cell, std::initializer_list<const char*> phrases) {
  return absl::c_linear_search(phrases, absl::StrJoin(words_of_cell(cell), " "));
}

// Whether the cell is empty, or is a placeholder or a rule such as "-" or "====".
bool is_filler(const std::string& cell) {
  const std::string plain = absl::StrReplaceAll(cell, {{"\u2013", "-"}, {"\u2014", "-"}});
  return plain.find_first_not_of("-=_:. ") == std::string::npos;
}

bool is_missing_value(const std::string& cell) {
  return is_filler(cell) || is_one_of(cell, {"", "na", "n a", "nan", "nd", "n d", "none", "null",
                                             "missing", "unknown", "tbd"});
}

std::optional<double> number_in(const std::string& cell) {
  double number = 0;
  if (!has_digit(cell) || !absl::SimpleAtod(absl::StrReplaceAll(cell, {{",", "."}}), &number))
    return std::nullopt;
  return number;
}

// A number, a date or a time.
bool is_numeric(const std::string& cell) {
  return number_in(cell) ||
         (has_digit(cell) && cell.find_first_not_of("0123456789 +-.,:/%") == std::string::npos);
}

bool is_path(const std::string& cell) {
  const size_t dot = cell.rfind('.');
  return !absl::StrContains(cell, ' ') &&
         (cell[0] == '/' || (dot != std::string::npos && absl::ascii_isalpha(cell[dot + 1])));
}

bool is_total_word(const std::string& text) {
  return is_one_of(
      text, {"total", "totals", "grand total", "subtotal", "sum", "summe", "gesamt", "insgesamt",
             "totale", "totaal", "suma", "somme", "average", "\u03a3",
             "\u0418\u0442\u043e\u0433\u043e", "\u5408\u8a08", "\u5408\u8ba1", "\u603b\u8ba1"});
}

// Whether the last row has sums of the cells above, after no name or one such as "Total reads".
bool ends_with_sums(const SheetRows& rows) {
  const SheetRow& last = rows.back();
  if (rows.size() < 3) return false;
  const auto means_all = [](const std::string& word) {
    return is_total_word(word) || is_one_of(word, {"all", "overall", "combined", "together"});
  };
  if (!is_filler(last[0]) && !absl::c_any_of(words_of_cell(last[0]), means_all)) return false;
  bool has_sum = false;
  for (size_t column = 1; column < last.size(); ++column) {
    if (is_filler(last[column])) continue;
    const std::optional<double> total = number_in(last[column]);
    if (!total) return false;
    double sum = 0;
    for (size_t row = 0; row + 1 < rows.size(); ++row)
      sum += number_in(rows[row][column]).value_or(0);
    if (std::abs(sum - *total) > 1e-6 * std::abs(*total)) return false;
    has_sum = true;
  }
  return has_sum;
}

// Only fillers and texts in brackets, such as "-,(mg),[ml]".
bool has_only_units(const SheetRow& row) {
  const auto is_unit = [](const std::string& cell) {
    return is_filler(cell) || (cell.front() == '(' && cell.back() == ')') ||
           (cell.front() == '[' && cell.back() == ']');
  };
  return row.size() > 1 ? absl::c_all_of(row, is_unit) : is_filler(row[0]);
}

// A sentence in the first cell alone, in a sheet whose rows mostly fill more.
bool is_footnote(const SheetRow& row, const SheetRow& middle) {
  const auto fills_one = [](const SheetRow& of) {
    return std::all_of(of.begin() + 1, of.end(), [](const auto& cell) { return cell.empty(); });
  };
  return fills_one(row) && !fills_one(middle) &&
         (absl::StrContains(row[0], ": ") || absl::c_count(row[0], ' ') >= 2);
}

// Whether the row has nothing in common with the samples that follow.
bool differs_from_next(const SheetRows& rows, size_t row) {
  for (size_t column = 0; column < rows[row].size(); ++column) {
    const std::string& cell = rows[row][column];
    const std::string& next = rows[row + 1][column];
    if (is_filler(cell)) continue;
    if (is_numeric(cell) || cell == next || is_of_same_series(cell, next)) return false;
  }
  return true;
}

// The row with the last text of a column that continues only with values of one kind.
std::optional<size_t> label_above(const SheetRows& rows, size_t column,
                                  bool (*is_value)(const std::string&)) {
  size_t values = 0;
  for (size_t row = rows.size(); row-- > 0;) {
    const std::string& cell = rows[row][column];
    if (is_value(cell)) {
      ++values;
    } else if (!is_missing_value(cell)) {
      // One value is weak evidence, unless it is the only row.
      return values >= std::min<size_t>(row + 1, 2) ? std::optional(row) : std::nullopt;
    }
  }
  return std::nullopt;
}

// Such a row often comes first, with words where the other rows have numbers or paths.
bool is_usual_control(const std::string& cell) {
  return is_one_of(cell, {"control", "ctrl", "baseline", "default", "auto", "wt", "wild type",
                          "wildtype", "untreated", "vehicle", "mock", "blank"});
}

// The first row that names the columns or their units.
std::optional<size_t> row_of_labels(const SheetRows& rows) {
  std::vector<size_t> candidates;
  for (size_t column = 0; column < rows[0].size(); ++column) {
    for (const auto is_value : {is_numeric, is_path}) {
      // In a single column, a control among numbered samples looks the same.
      const auto row = rows[0].size() > 1 ? label_above(rows, column, is_value) : std::nullopt;
      if (row) candidates.push_back(*row);
    }
  }
  for (size_t row = 0; row + 1 < rows.size(); ++row) {
    if (is_usual_heading(rows[row][0])) candidates.push_back(row);
  }
  absl::c_sort(candidates);
  for (const size_t row : candidates) {
    if (!is_usual_control(rows[row][0]) && differs_from_next(rows, row)) return row;
  }
  return std::nullopt;
}

// Whether the first row has no name, and only text in columns that continue with a number.
bool begins_with_units(const SheetRows& rows) {
  if (has_only_units(rows[0])) return true;
  if (rows.size() < 2 || !is_filler(rows[0][0])) return false;
  for (size_t column = 1; column < rows[0].size(); ++column) {
    const std::string& cell = rows[0][column];
    if (!is_filler(cell) && (is_numeric(cell) || !is_numeric(rows[1][column]))) return false;
  }
  return true;
}

}  // namespace

bool has_total_label(const std::vector<std::string>& row) {
  const auto first = std::find_if_not(row.begin(), row.end(), is_filler);
  return first != row.end() && is_total_word(first->substr(0, first->find_first_of("(:", 1)));
}

bool is_of_same_series(const std::string& cell, const std::string& other) {
  const auto without_digits = [](std::string text) {
    text.erase(std::remove_if(text.begin(), text.end(), absl::ascii_isdigit), text.end());
    return text;
  };
  const auto extension = [](const std::string& text) {
    return text.substr(std::min(text.rfind('.'), text.size()));
  };
  if (has_digit(cell) && has_digit(other) && without_digits(cell) == without_digits(other)) {
    return true;
  }
  return (absl::StartsWith(cell, "/") && absl::StartsWith(other, "/")) ||
         (extension(cell).size() > 1 && extension(cell) == extension(other));
}

bool is_usual_heading(const std::string& cell) {
  return is_one_of(cell, {"id", "name", "sample", "sample id", "sampleid", "sample name", "file",
                          "filename", "file name", "path", "unit", "units"});
}

bool resembles_next_row(const SheetRows& rows, size_t row) { return !differs_from_next(rows, row); }

std::optional<DoubtfulRow> first_doubtful_row(const SheetRows& rows) {
  if (begins_with_units(rows)) return DoubtfulRow{0, "looks like units; remove it"};
  const std::optional<size_t> labels = row_of_labels(rows);
  for (size_t row = 0; row < rows.size(); ++row) {
    if (has_total_label(rows[row]) || (row + 1 == rows.size() && ends_with_sums(rows)))
      return DoubtfulRow{row, "looks like a total; remove it"};
    if (row == labels)
      return DoubtfulRow{row,
                         "looks like a header or units; remove the lines above a header, or a row "
                         "of units"};
    if (absl::StartsWith(rows[row][0], "#"))
      return DoubtfulRow{row, "looks like a comment; remove it"};
    if (absl::c_all_of(rows[row], is_filler) || is_footnote(rows[row], rows[(rows.size() - 1) / 2]))
      return DoubtfulRow{row, "looks like a note or a rule; remove it"};
  }
  return std::nullopt;
}

}  // namespace xce::cli
