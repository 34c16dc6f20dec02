#include "model/text/table.h"

#include <algorithm>
#include <utility>

#include "common/base/utf8.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

const char* escape_of(Colour colour) {
  switch (colour) {
    case Colour::kNone: return "";
    case Colour::kGreen: return "\x1b[32m";
    case Colour::kYellow: return "\x1b[33m";
    case Colour::kRed: return "\x1b[31m";
    case Colour::kMagenta: return "\x1b[35m";
    case Colour::kCyan: return "\x1b[36m";
    case Colour::kDim: return "\x1b[2m";
    case Colour::kBold: return "\x1b[1m";
  }
  return "";
}

// Removes from `text` the words that fit into `width` columns, at least one, and returns them.
std::string_view take_line(std::string_view* text, size_t width) {
  size_t end = text->size();
  if (text_width(*text) > width) {
    end = std::min(text->find(' '), end);
    for (size_t next = end; next != text->npos && text_width(text->substr(0, next)) <= width;
         next = text->find(' ', next + 1))
      end = next;
  }
  const std::string_view line = text->substr(0, end);
  text->remove_prefix(std::min(end + 1, text->size()));
  return line;
}

}  // namespace

std::string paint(std::string_view text, Colour colour, bool on) {
  if (!on || colour == Colour::kNone || text.empty()) return std::string(text);
  return escape_of(colour) + std::string(text) + "\x1b[0m";
}

size_t text_width(std::string_view text) { return utf8::count_characters(text); }

std::string clip(std::string_view text, size_t width) {
  if (text.size() <= width || text_width(text) <= width) return std::string(text);
  if (width == 0) return "";
  return utf8::first_characters(text, width - 1) + "\u2026";
}

void Table::add_row(std::vector<Cell> cells) {
  cells.resize(columns_.size(), Cell(""));
  for (size_t i = 0; i < cells.size(); ++i) {
    cells[i].text = printable(cells[i].text);
    if (columns_[i].max_width > 0) cells[i].text = clip(cells[i].text, columns_[i].max_width);
  }
  rows_.push_back(std::move(cells));
}

ptrdiff_t Table::position_of(std::string_view title) const {
  const auto found = std::find_if(columns_.begin(), columns_.end(),
                                  [title](const Column& column) { return column.title == title; });
  return found == columns_.end() ? -1 : found - columns_.begin();
}

void Table::remove_if_empty(std::string_view title) {
  const ptrdiff_t at = position_of(title);
  const auto has_value = [at](const auto& row) { return !row.begin()[at].text.empty(); };
  if (at < 0 || std::any_of(rows_.begin(), rows_.end(), has_value)) return;
  columns_.erase(columns_.begin() + at);
  for (auto& row : rows_) row.erase(row.begin() + at);
}

void Table::move_to_end(std::string_view title) {
  const ptrdiff_t at = position_of(title);
  if (at < 0) return;
  std::rotate(columns_.begin() + at, columns_.begin() + at + 1, columns_.end());
  for (auto& row : rows_) std::rotate(row.begin() + at, row.begin() + at + 1, row.end());
}

// What tells least goes first: columns that say the same in each row, the ends of long names, other
// spare columns. The last column, which says why, keeps room for a few words.
std::vector<size_t> Table::widths(size_t terminal_width) const {
  constexpr size_t kFewWords = 32, kShortName = 12;
  std::vector<size_t> widths, spare;
  for (size_t i = 0; i < columns_.size(); ++i) {
    widths.push_back(std::max<size_t>(1, text_width(columns_[i].title)));
    for (const auto& row : rows_) widths[i] = std::max(widths[i], text_width(row[i].text));
    if (columns_[i].spare != 0) spare.push_back(i);
  }
  if (terminal_width == 0) return widths;
  const size_t last = std::exchange(widths.back(), std::min(widths.back(), kFewWords));
  const auto taken = [&] {
    size_t sum = 0;
    for (const size_t width : widths) sum += width == 0 ? 0 : width + 2;
    return sum - 2;
  };
  const auto too_wide = [&] { return taken() > terminal_width; };
  std::sort(spare.begin(), spare.end(),
            [&](size_t a, size_t b) { return columns_[a].spare > columns_[b].spare; });
  for (const size_t i : spare) {
    const auto as_first = [&](const auto& row) { return row[i].text == rows_[0][i].text; };
    if (too_wide() && std::all_of(rows_.begin(), rows_.end(), as_first)) widths[i] = 0;
  }
  for (size_t i = 0; i < widths.size(); ++i)
    while (too_wide() && columns_[i].max_width != 0 && widths[i] > kShortName) --widths[i];
  for (const size_t i : spare)
    if (too_wide()) widths[i] = 0;
  while (too_wide()) --*std::max_element(widths.rbegin(), widths.rend());
  if (widths.back() != 0) widths.back() = std::min(last, widths.back() + terminal_width - taken());
  return widths;
}

std::string Table::render(size_t terminal_width, bool colour, Overflow overflow) const {
  const std::vector<size_t> widths = this->widths(terminal_width);
  std::string out, line;
  const auto add_line = [&](const auto& cell_at) {
    line.clear();
    for (size_t i = 0; i < columns_.size(); ++i) {
      if (widths[i] == 0) continue;
      if (!line.empty()) line += "  ";
      const Cell& cell = cell_at(i);
      const std::string text = clip(cell.text, widths[i]);
      const size_t width = text_width(text);
      const size_t space = widths[i] > width ? widths[i] - width : 0;
      if (columns_[i].align == Align::kRight) line.append(space, ' ');
      line += paint(text, cell.colour, colour);
      if (columns_[i].align == Align::kLeft) line.append(space, ' ');
    }
    const size_t end = line.find_last_not_of(' ');
    out.append(line, 0, end == std::string::npos ? 0 : end + 1);
    out += '\n';
  };
  std::vector<Cell> titles;
  for (const Column& column : columns_) titles.emplace_back(column.title, Colour::kBold);
  add_line([&](size_t i) -> const Cell& { return titles[i]; });
  const bool wraps = overflow == Overflow::kWrap && widths.back() != 0;
  for (const auto& row : rows_) {
    if (!wraps || text_width(row.back().text) <= widths.back()) {
      add_line([&](size_t i) -> const Cell& { return row[i]; });
      continue;
    }
    std::vector<Cell> cells = row;
    for (std::string_view rest = row.back().text; !rest.empty();) {
      cells.back().text = take_line(&rest, widths.back());
      add_line([&](size_t i) -> const Cell& { return cells[i]; });
      for (Cell& cell : cells) cell.text.clear();
    }
  }
  return out;
}

}  // namespace xce::cli
