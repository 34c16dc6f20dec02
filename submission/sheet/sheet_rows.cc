#include "submission/sheet/sheet_rows.h"

#include <algorithm>
#include <charconv>
#include <string_view>
#include <utility>

namespace xce {
namespace {

// The entry holds the column names, and then each row after its array index:
//   XCE_SHEET_ROWS=<cell>NAME<cell>NAME<row>1<cell>text<cell>text<row>2<cell>...
constexpr std::string_view kSheetEntry = "XCE_SHEET_ROWS=";
constexpr char kRowMark = '\x1e';
constexpr char kCellMark = '\x1f';

bool has_prefix(std::string_view text, std::string_view prefix) {
  return text.substr(0, prefix.size()) == prefix;
}

void append_cells(const std::vector<std::string>& cells, std::string* to) {
  for (const std::string& cell : cells) to->append(1, kCellMark).append(cell);
}

// The cells that follow the position `from`, up to the next row.
std::vector<std::string_view> cells_at(std::string_view entry, size_t from) {
  const std::string_view row = entry.substr(from, entry.find(kRowMark, from) - from);
  std::vector<std::string_view> cells;
  for (size_t at = row.find(kCellMark); at != std::string_view::npos;) {
    const size_t next = row.find(kCellMark, at + 1);
    cells.push_back(row.substr(at + 1, std::min(next, row.size()) - at - 1));
    at = next;
  }
  return cells;
}

void append_row_variables(std::string_view entry, uint32_t index, std::vector<std::string>* to) {
  const size_t at = entry.find(kRowMark + std::to_string(index) + kCellMark);
  if (at == std::string_view::npos) return;
  const std::vector<std::string_view> names = cells_at(entry, 0);
  const std::vector<std::string_view> cells = cells_at(entry, at + 1);
  for (size_t i = 0; i < std::min(names.size(), cells.size()); ++i) {
    to->push_back(std::string(kRowVariablePrefix).append(names[i]).append("=").append(cells[i]));
  }
}

}  // namespace

std::vector<std::string> with_sheet(const std::vector<std::string>& env, const SampleSheet& sheet,
                                    const std::vector<uint32_t>& indices) {
  std::vector<std::string> out;
  for (const std::string& entry : env) {
    if (!has_prefix(entry, kSheetEntry) && !has_prefix(entry, kRowVariablePrefix)) {
      out.push_back(entry);
    }
  }
  std::string entry(kSheetEntry);
  append_cells(sheet.columns, &entry);
  for (const uint32_t index : indices) {
    entry.append(1, kRowMark).append(std::to_string(index));
    append_cells(sheet.rows[index - 1], &entry);
  }
  out.push_back(std::move(entry));
  return out;
}

std::string_view sheet_in(const std::vector<std::string>& env) {
  const auto entry = std::find_if(env.rbegin(), env.rend(), [](const std::string& one) {
    return has_prefix(one, kSheetEntry);
  });
  return entry == env.rend() ? std::string_view() : *entry;
}

SampleSheet rows_in(const std::vector<std::string>& env, std::vector<uint32_t>* indices) {
  const std::string_view entry = sheet_in(env);
  const auto texts_at = [entry](size_t from) {
    const std::vector<std::string_view> cells = cells_at(entry, from);
    return std::vector<std::string>(cells.begin(), cells.end());
  };
  SampleSheet sheet{texts_at(0), {}};
  for (size_t at = entry.find(kRowMark); at != std::string_view::npos;
       at = entry.find(kRowMark, at + 1)) {
    std::from_chars(entry.data() + at + 1, entry.data() + entry.size(), indices->emplace_back());
    sheet.rows.push_back(texts_at(at + 1));
  }
  return sheet;
}

std::vector<std::string> with_own_row(const std::vector<std::string>& env, uint32_t array_index) {
  std::vector<std::string> out;
  for (const std::string& entry : env) {
    if (has_prefix(entry, kSheetEntry)) {
      append_row_variables(entry, array_index, &out);
    } else {
      out.push_back(entry);
    }
  }
  return out;
}

}  // namespace xce
