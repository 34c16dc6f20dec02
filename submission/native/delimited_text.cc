// libcsv is not used because its strict mode, which finds unclosed quotes, also refuses a quote in
// an unquoted cell, such as 5" disk.
#include "submission/native/delimited_text.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "model/text/plain_text.h"
#include "model/text/script.h"

namespace xce::cli {
namespace {

bool is_control_character(char c) {
  return static_cast<unsigned char>(c) < ' ' && c != '\t' && c != '\n' && c != '\v';
}

bool is_blank_cell(const std::string& cell) { return after_blanks(cell).empty(); }

// Reads the cells of a text one after the other.
class CellReader {
 public:
  CellReader(std::string_view text, char delimiter) : rest_(text), delimiter_(delimiter) {}

  bool at_end() const { return rest_.empty(); }

  absl::StatusOr<TextRecord> next_record() {
    TextRecord record;
    record.line = line_;
    do {
      skip_blanks();
      ASSIGN_OR_RETURN(std::string cell, take('"') ? quoted_cell() : plain_cell());
      if (!cell.empty()) {
        record.cells.resize(record.written);
        record.cells.push_back(std::move(cell));
      }
      ++record.written;
    } while (take(delimiter_));
    take('\n');
    ++line_;
    return record;
  }

 private:
  bool take(char c) {
    const bool found = !rest_.empty() && rest_.front() == c;
    if (found) rest_.remove_prefix(1);
    return found;
  }
  bool at_cell_end() const { return at_end() || rest_[0] == delimiter_ || rest_[0] == '\n'; }
  void skip_blanks() {
    while (!at_cell_end() && blank_bytes(rest_) != 0) rest_.remove_prefix(blank_bytes(rest_));
  }

  absl::StatusOr<std::string> plain_cell() {
    const std::string_view start = rest_;
    size_t size = 0;
    while (!at_cell_end()) {
      rest_.remove_prefix(1);
      size = start.size() - rest_.size();
      skip_blanks();
    }
    return std::string(start.substr(0, size));
  }

  absl::StatusOr<std::string> quoted_cell() {
    const int first_line = line_;
    std::string cell;
    while (true) {
      const size_t quote = rest_.find('"');
      if (quote == std::string_view::npos) {
        return absl::InvalidArgumentError(absl::StrCat(first_line, ": a quote is not closed"));
      }
      cell.append(rest_.substr(0, quote));
      rest_.remove_prefix(quote + 1);
      if (!take('"')) break;
      cell += '"';
    }
    line_ += static_cast<int>(std::count(cell.begin(), cell.end(), '\n'));
    skip_blanks();
    if (at_cell_end()) return cell;
    return absl::InvalidArgumentError(absl::StrCat(
        first_line, ": a quoted cell has text after its closing quote; inside quotes, write a ",
        "quote as \"\""));
  }

  std::string_view rest_;
  const char delimiter_;
  int line_ = 1;
};

}  // namespace

absl::Status check_not_compressed(std::string_view bytes) {
  constexpr std::pair<std::string_view, const char*> kFormats[] = {
      {"\x1f\x8b", "gunzip"}, {"\xfd\x37zXZ", "unxz"}, {"\x28\xb5\x2f\xfd", "unzstd"}};
  const bool is_bzip2 =
      bytes.size() > 10 && bytes.substr(0, 3) == "BZh" && bytes.substr(4, 6) == "1AY&SY";
  const char* program = is_bzip2 ? "bunzip2" : nullptr;
  for (const auto& [magic, its_program] : kFormats) {
    if (bytes.substr(0, magic.size()) == magic) program = its_program;
  }
  if (program == nullptr) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("is compressed; decompress it with ", program, " first"));
}

absl::StatusOr<std::string> decode_text(const std::string& name, std::string_view bytes) {
  const auto refusal = [&name](const auto&... parts) {
    return absl::InvalidArgumentError(absl::StrCat(name, " ", parts...));
  };
  if (const absl::Status plain = check_not_compressed(bytes); !plain.ok())
    return refusal(plain.message());
  const std::string_view magic = bytes.substr(0, 4);
  if (magic == "PK\x03\x04" || magic == "\xd0\xcf\x11\xe0") {
    return refusal("is a workbook or an archive; save the sheet as CSV or TSV");
  }
  ASSIGN_OR_RETURN(std::string text, plain_text(name, bytes));
  if (absl::EndsWith(text, "\x1a")) text.pop_back();  // the end-of-file mark of DOS
  const auto control = std::find_if(text.begin(), text.end(), is_control_character);
  if (control != text.end()) {
    return refusal("has a control character on line ", std::count(text.begin(), control, '\n') + 1,
                   "; save it as CSV in UTF-8");
  }
  return text;
}

absl::StatusOr<std::vector<TextRecord>> split_records(std::string_view text, char delimiter,
                                                      size_t max_records) {
  std::vector<TextRecord> records;
  for (CellReader reader(text, delimiter); !reader.at_end();) {
    ASSIGN_OR_RETURN(TextRecord record, reader.next_record());
    if (std::all_of(record.cells.begin(), record.cells.end(), is_blank_cell)) continue;
    if (records.size() == max_records) {
      return absl::OutOfRangeError(absl::StrCat(record.line, ": too many lines: the limit is ",
                                                max_records, ", including titles and comments"));
    }
    records.push_back(std::move(record));
  }
  return records;
}

}  // namespace xce::cli
