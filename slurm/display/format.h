// Rows as text in the columns that a format asks for. PURE.
//
// Slurm spells formats in three ways. Each becomes the same list of columns:
//
//   squeue, sinfo, sprio  -o "%.18i %j"                letters
//   squeue, sinfo         -O "jobid:20,state:.12"      names
//   sacct, sstat, sshare  -o "jobid,jobname%-20"       beginnings of names
//
// What `scontrol show` prints are templates, filled with the same fields.
#ifndef XCE_SLURM_DISPLAY_FORMAT_H_
#define XCE_SLURM_DISPLAY_FORMAT_H_

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/types/span.h"

namespace xce::slurm {

enum class Apart { kNever, kExact, kAlways };

// What can be shown of one kind of row (a job, a step, hosts of a queue).
template <typename Row>
struct Field {
  const char* name;    // "JobID", compared without case
  char letter;         // of %i; '\0': none
  const char* header;  // "JOBID"
  int width;           // unless the format gives one; negative: on the left
  std::string (*text)(const Row& row);
  // sinfo: hosts that differ in it are rows of their own; kExact: if it is told to be exact.
  Apart apart = Apart::kNever;
  bool left_heading = false;  // in a listing, even if the values are right-justified
};

inline constexpr int kUsual = -1;   // the field's own width
inline constexpr int kWidest = -2;  // that of the widest text in the column

// A column as a format asks for it.
struct Asked {
  std::string field;  // a name or a letter; "": none, just `before`
  int width = 0;      // more is cut, less is filled up; 0: as wide as its text
  bool right = false;
  std::string before = {}, after = {};  // printed as they are
  bool job_ids = false;                 // it grows for IDs that are longer than any of Slurm's
  int least_width = 0;                  // with kWidest, as in "%#9P"
  // An integer or a duration overflows. A fraction gets six decimal places, or else an exponent.
  bool numbers = false;
};

std::vector<Asked> by_letters(std::string_view format);
std::vector<Asked> by_names(std::string_view format);
// Every field's text is followed by a blank.
std::vector<Asked> by_beginnings(std::string_view format);

struct Look {
  bool header = true;
  bool rule = false;       // a line of dashes under the header
  bool mark_cuts = false;  // what was cut ends with a plus sign
};

// Lines of cells; with look.header the first row is the header. Control characters become '?', so
// that no job's name can pass for a row.
std::string lay_out(const std::vector<Asked>& columns,
                    const std::vector<std::vector<std::string>>& rows, const Look& look);

// The width to which a column grows for this text; 0 if it does not.
size_t width_needed(const Asked& column, const std::string& text);

bool shows_job_ids(std::string_view field_name);
bool same_name(std::string_view a, std::string_view b);               // without case
bool begins_with(std::string_view name, std::string_view beginning);  // the same

template <typename Row>
using Fields = absl::Span<const Field<Row>>;

template <typename Row>
struct Column {
  const Field<Row>* field;  // null: none
  Asked asked;
};

template <typename Row>
const Field<Row>* find_letter(Fields<Row> fields, char letter) {
  for (const Field<Row>& field : fields)
    if (field.letter == letter && letter != '\0') return &field;
  return nullptr;
}

template <typename Row>
const Field<Row>* find_name(Fields<Row> fields, std::string_view name, bool beginnings = false) {
  for (const Field<Row>& field : fields)
    if (same_name(field.name, name)) return &field;
  for (const Field<Row>& field : fields)
    if (beginnings && !name.empty() && begins_with(field.name, name)) return &field;
  return nullptr;
}

enum class Spelling { kLetters, kNames, kBeginnings };

// The columns of a format. Those that are not there go to `unknown`; of letters the text stays.
template <typename Row>
std::vector<Column<Row>> columns_of(Fields<Row> fields, Spelling spelling, std::string_view format,
                                    std::vector<std::string>* unknown) {
  constexpr char kLetters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
  std::vector<Column<Row>> columns;
  const std::vector<Asked> all = spelling == Spelling::kLetters ? by_letters(format)
                                 : spelling == Spelling::kNames ? by_names(format)
                                                                : by_beginnings(format);
  for (const Asked& asked : all) {
    if (asked.field.empty()) {
      columns.push_back({nullptr, asked});
    } else if (same_name(asked.field, "all")) {
      if (spelling == Spelling::kBeginnings) {
        for (const Field<Row>& field : fields)
          columns.push_back({&field, {field.name, kUsual, false, "", asked.after}});
        continue;
      }
      for (const char letter : std::string_view(kLetters))
        if (const auto* field = find_letter(fields, letter))
          columns.push_back({field, {field->name, 0, false, columns.empty() ? "" : "|", ""}});
    } else {
      const Field<Row>* const field =
          spelling == Spelling::kLetters
              ? find_letter(fields, asked.field[0])
              : find_name(fields, asked.field, spelling == Spelling::kBeginnings);
      if (field == nullptr) unknown->push_back(asked.field);
      if (field != nullptr)
        columns.push_back({field, asked});
      else if (spelling == Spelling::kLetters)
        columns.push_back({nullptr, {"", 0, false, asked.before + "%" + asked.field, asked.after}});
    }
  }
  for (Column<Row>& column : columns) {
    if (column.asked.width != kUsual) continue;
    column.asked.right = column.field->width > 0;
    column.asked.width = column.field->width < 0 ? -column.field->width : column.field->width;
  }
  return columns;
}

template <typename Row>
std::string render(const std::vector<Column<Row>>& columns, const std::vector<Row>& rows,
                   const Look& look) {
  std::vector<Asked> asked;
  std::vector<std::vector<std::string>> cells;
  for (const Column<Row>& column : columns) {
    asked.push_back(column.asked);
    asked.back().job_ids = column.field != nullptr && shows_job_ids(column.field->name);
  }
  if (look.header) {
    cells.emplace_back();
    for (const Column<Row>& column : columns)
      cells.back().push_back(column.field == nullptr ? "" : column.field->header);
  }
  for (const Row& row : rows) {
    cells.emplace_back();
    for (const Column<Row>& column : columns)
      cells.back().push_back(column.field == nullptr ? "" : column.field->text(row));
  }
  return lay_out(asked, cells, look);
}

// "P,t,-p": by which fields rows are sorted, the first one first.
struct Order {
  char letter;
  bool descending;
};
std::vector<Order> order_of(std::string_view sort);
// Numbers within texts count as numbers: 17_9 is before 17_10.
bool is_before(std::string_view a, std::string_view b);
// Less than 0: the row with the keys `a` comes first.
int compare_keys(const std::vector<std::string>& a, const std::vector<std::string>& b,
                 const std::vector<Order>& order);
// The places of rows in the order that their keys have, column by column.
std::vector<size_t> sorted_places(const std::vector<std::vector<std::string>>& keys,
                                  const std::vector<Order>& order);

// False: one of the letters is of no field; it goes to `unknown`.
template <typename Row>
bool sort_rows(Fields<Row> fields, std::string_view sort, std::vector<Row>* rows, char* unknown) {
  const std::vector<Order> order = order_of(sort);
  std::vector<std::vector<std::string>> keys(rows->size());
  for (const Order& by : order) {
    const Field<Row>* const field = find_letter(fields, by.letter);
    *unknown = by.letter;
    if (field == nullptr) return false;
    for (size_t i = 0; i < rows->size(); ++i) keys[i].push_back(field->text((*rows)[i]));
  }
  std::vector<Row> sorted;
  for (const size_t place : sorted_places(keys, order)) sorted.push_back(std::move((*rows)[place]));
  *rows = std::move(sorted);
  return true;
}

// Fills a template: "{name}" stands for a value. A line that begins with '?' is left out when its
// values are empty. one_line: the lines become one, with a blank between them.
std::string fill(std::string_view text,
                 const std::function<std::string(std::string_view name)>& value, bool one_line);

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_FORMAT_H_
