// Tables for terminals: columns as wide as their widest cell, and no line wider than the
// terminal. PURE.
#ifndef XCE_MODEL_TEXT_TABLE_H_
#define XCE_MODEL_TEXT_TABLE_H_

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace xce::cli {

enum class Colour { kNone, kGreen, kYellow, kRed, kMagenta, kCyan, kDim, kBold };
enum class Align { kLeft, kRight };
// What happens to text that does not fit a table's last column.
enum class Overflow { kWrap, kClip };

// `text` within the escape sequences of `colour`, when `on`.
std::string paint(std::string_view text, Colour colour, bool on);
// Columns that UTF-8 text takes, one a code point.
size_t text_width(std::string_view text);
// `text` cut to `width` columns; what was cut ends with an ellipsis.
std::string clip(std::string_view text, size_t width);

struct Cell {
  Cell(std::string text_in, Colour colour_in = Colour::kNone)
      : text(std::move(text_in)), colour(colour_in) {}  // NOLINT
  Cell(const char* text_in) : text(text_in) {}          // NOLINT: a cell is a text
  std::string text;
  Colour colour = Colour::kNone;
};

struct Column {
  std::string title;
  Align align = Align::kLeft;
  size_t max_width = 0;  // 0: any
  int spare = 0;         // left out of a narrow terminal, the highest number first; 0: never
};

// What there is to say of one thing: a title, then lines "  Name        value".
class Sheet {
 public:
  explicit Sheet(const std::string& title, size_t names = 12) : names_(names), out_(title + "\n") {}
  // Without a value: no line.
  void line(std::string name, const std::string& value) {
    if (value.empty()) return;
    name.resize(std::max(name.size(), names_), ' ');
    out_ += "  " + name + " " + value + "\n";
  }
  const std::string& text() const { return out_; }

 private:
  const size_t names_;
  std::string out_;
};

class Table {
 public:
  explicit Table(std::vector<Column> columns) : columns_(std::move(columns)) {}

  // One cell a column; missing ones are empty. Control characters become '?'.
  void add_row(std::vector<Cell> cells);
  // Call these after the last row. They do nothing if no column has this title.
  void remove_if_empty(std::string_view title);
  void move_to_end(std::string_view title);
  size_t rows() const { return rows_.size(); }
  // The table, one line a row under a line of titles. terminal_width 0: as wide as it wants to be.
  // With kWrap, a row's last cell continues on further lines.
  std::string render(size_t terminal_width, bool colour, Overflow overflow = Overflow::kWrap) const;

 private:
  ptrdiff_t position_of(std::string_view title) const;      // -1: there is no such column
  std::vector<size_t> widths(size_t terminal_width) const;  // 0: left out

  std::vector<Column> columns_;
  std::vector<std::vector<Cell>> rows_;
};

}  // namespace xce::cli

#endif  // XCE_MODEL_TEXT_TABLE_H_
