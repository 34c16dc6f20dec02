#include "slurm/display/format.h"

#include <strings.h>

#include <algorithm>
#include <numeric>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "common/base/utf8.h"
#include "model/text/parse.h"
#include "model/text/table.h"
#include "model/text/words.h"

namespace xce::slurm {
namespace {

constexpr int kMaxWidth = 1000000;

bool is_digit(char c) { return c >= '0' && c <= '9'; }

bool take(std::string_view* text, char c) {
  const bool there = !text->empty() && text->front() == c;
  if (there) text->remove_prefix(1);
  return there;
}

std::string stripped(std::string_view text) {
  const size_t first = text.find_first_not_of(' ');
  if (first == std::string_view::npos) return "";
  return std::string(text.substr(first, text.find_last_not_of(' ') - first + 1));
}

// ".18": takes it away from `text`.
void read_size(std::string_view* text, Asked* to) {
  if (take(text, '.')) to->right = true;
  for (; !text->empty() && is_digit(text->front()); text->remove_prefix(1))
    to->width = std::min(std::max(to->width, 0) * 10 + (text->front() - '0'), kMaxWidth);
}

std::string fit(std::string text, const Asked& column, size_t width, bool mark) {
  double number = 0;
  const bool is_number = column.numbers && absl::SimpleAtod(text, &number);
  const bool is_fraction = is_number && text.find('.') != std::string::npos;
  if (is_fraction) text = absl::StrFormat("%.6f", number);
  const size_t long_it_is = cli::text_width(text);
  if (width == 0) return text;
  if (long_it_is <= width) {
    const std::string blanks(width - long_it_is, ' ');
    return column.right ? blanks + text : text + blanks;
  }
  if (is_fraction) {
    constexpr int kOtherCharacters = 6, kUsualDigits = 6;  // of "1.e+00"
    const int digits = static_cast<int>(width) - kOtherCharacters;
    return absl::StrFormat("%.*e", digits < 0 ? kUsualDigits : digits, number);
  }
  if (is_number || (column.numbers && text.find_first_not_of("0123456789:-") == std::string::npos))
    return text;
  return utf8::first_characters(text, width - (mark ? 1 : 0)) + (mark ? "+" : "");
}

// Widths are chosen for Slurm's job IDs, which have at most eight digits. After a restore, ours
// have more.
size_t width_for_job_id(const std::string& text, size_t width) {
  constexpr size_t kSlurmDigits = 8;
  const size_t digits = std::find_if_not(text.begin(), text.end(), is_digit) - text.begin();
  return digits > kSlurmDigits ? std::min(text.size(), width + digits - kSlurmDigits) : width;
}

// Less than 0: a comes first.
int compare(std::string_view a, std::string_view b) {
  while (!a.empty() && !b.empty()) {
    if (!is_digit(a.front()) || !is_digit(b.front())) {
      if (a.front() != b.front()) return a.front() < b.front() ? -1 : 1;
      a.remove_prefix(1);
      b.remove_prefix(1);
      continue;
    }
    const auto number = [](std::string_view* text) {
      const size_t end = std::min(text->find_first_not_of("0123456789"), text->size());
      const size_t zeros = std::min(text->find_first_not_of('0'), end);
      const std::string_view digits = text->substr(zeros, end - zeros);
      text->remove_prefix(end);
      return digits;
    };
    const std::string_view x = number(&a), y = number(&b);
    if (x.size() != y.size()) return x.size() < y.size() ? -1 : 1;
    if (x != y) return x < y ? -1 : 1;
  }
  return a.empty() ? (b.empty() ? 0 : -1) : 1;
}

}  // namespace

std::vector<Asked> by_letters(std::string_view format) {
  if (same_name(format, "%all")) return {{"all"}};
  std::vector<Asked> all;
  const size_t first = std::min(format.find('%'), format.size());
  std::string before(format.substr(0, first));
  format.remove_prefix(first);
  while (!format.empty()) {
    format.remove_prefix(std::min(format.find_first_not_of('%'), format.size()));
    Asked asked;
    read_size(&format, &asked);
    if (asked.width == 0 && take(&format, '#')) {
      read_size(&format, &asked);
      asked.least_width = std::exchange(asked.width, kWidest);
    }
    if (format.empty()) break;
    asked.field = std::string(1, format.front());
    asked.before = std::exchange(before, "");
    const size_t next = std::min(format.find('%'), format.size());
    asked.after = std::string(format.substr(1, next - 1));
    format.remove_prefix(next);
    all.push_back(std::move(asked));
  }
  if (!before.empty()) all.push_back({"", 0, false, before});
  return all;
}

std::vector<Asked> by_names(std::string_view format) {
  constexpr int kWidth = 20;
  std::vector<Asked> all;
  for (const std::string& piece : cli::split_commas(format)) {
    const size_t colon = std::min(piece.find(':'), piece.size());
    Asked asked{stripped(piece.substr(0, colon))};
    std::string_view size = std::string_view(piece).substr(colon);
    if (!take(&size, ':')) asked.width = kWidth;
    read_size(&size, &asked);
    asked.after = std::string(size);
    all.push_back(std::move(asked));
  }
  return all;
}

std::vector<Asked> by_beginnings(std::string_view format) {
  std::vector<Asked> all;
  for (const std::string& piece : cli::split_commas(format)) {
    const size_t percent = std::min(piece.find('%'), piece.size());
    Asked asked{stripped(piece.substr(0, percent)), kUsual};
    std::string_view size = std::string_view(piece).substr(percent);
    take(&size, '%');
    const bool left = take(&size, '-');
    if (!size.empty() && is_digit(size.front())) {
      read_size(&size, &asked);
      asked.right = !left;
    }
    asked.after = " ";
    all.push_back(std::move(asked));
  }
  return all;
}

size_t width_needed(const Asked& column, const std::string& text) {
  if (column.width == kWidest) return cli::text_width(cli::printable(text));
  return column.job_ids && column.width > 0 ? width_for_job_id(text, column.width) : 0;
}

std::string lay_out(const std::vector<Asked>& columns,
                    const std::vector<std::vector<std::string>>& rows, const Look& look) {
  std::vector<std::vector<std::string>> cells;
  std::vector<size_t> widths;
  for (const Asked& column : columns) widths.push_back(std::max(column.width, column.least_width));
  for (const auto& row : rows) {
    cells.emplace_back();
    for (size_t i = 0; i < columns.size(); ++i) {
      cells.back().push_back(cli::printable(row[i]));
      widths[i] = std::max(widths[i], width_needed(columns[i], row[i]));
    }
  }
  std::string out;
  for (size_t r = 0; r < cells.size(); ++r) {
    const bool is_header = look.header && r == 0;
    for (size_t i = 0; i < columns.size(); ++i) {
      absl::StrAppend(
          &out, columns[i].before,
          fit(std::move(cells[r][i]), columns[i], widths[i], look.mark_cuts && !is_header),
          columns[i].after);
    }
    out += '\n';
    if (!is_header || !look.rule) continue;
    for (size_t i = 0; i < columns.size(); ++i)
      absl::StrAppend(&out, std::string(widths[i], '-'), columns[i].after);
    out += '\n';
  }
  return out;
}

bool shows_job_ids(std::string_view field_name) {
  for (const char* name :
       {"Job", "JobID", "JobIDRaw", "JobArrayID", "ArrayJobID", "StepID", "DBIndex"})
    if (same_name(field_name, name)) return true;
  return false;
}

bool same_name(std::string_view a, std::string_view b) {
  return a.size() == b.size() && begins_with(a, b);
}
bool begins_with(std::string_view name, std::string_view beginning) {
  return name.size() >= beginning.size() &&
         ::strncasecmp(name.data(), beginning.data(), beginning.size()) == 0;
}

std::vector<Order> order_of(std::string_view sort) {
  std::vector<Order> all;
  bool descending = false;
  for (const char c : sort) {
    if (c == '+' || c == '-') {
      descending = c == '-';
    } else if (c != ',' && c != '#' && c != ' ') {
      all.push_back({c, descending});
      descending = false;
    }
  }
  return all;
}

bool is_before(std::string_view a, std::string_view b) { return compare(a, b) < 0; }

int compare_keys(const std::vector<std::string>& a, const std::vector<std::string>& b,
                 const std::vector<Order>& order) {
  for (size_t i = 0; i < order.size(); ++i)
    if (const int c = compare(a[i], b[i]); c != 0) return order[i].descending ? -c : c;
  return 0;
}

std::vector<size_t> sorted_places(const std::vector<std::vector<std::string>>& keys,
                                  const std::vector<Order>& order) {
  std::vector<size_t> places(keys.size());
  std::iota(places.begin(), places.end(), size_t{0});
  std::stable_sort(places.begin(), places.end(),
                   [&](size_t a, size_t b) { return compare_keys(keys[a], keys[b], order) < 0; });
  return places;
}

std::string fill(std::string_view text,
                 const std::function<std::string(std::string_view name)>& value, bool one_line) {
  std::string out;
  while (!text.empty()) {
    const size_t end = std::min(text.find('\n'), text.size());
    std::string_view line = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    bool show = !take(&line, '?');
    std::string filled;
    while (!line.empty()) {
      const size_t open = std::min(line.find('{'), line.size());
      const size_t close = std::min(line.find('}', open), line.size());
      filled += line.substr(0, open);
      if (close > open) {
        const std::string one = cli::printable(value(line.substr(open + 1, close - open - 1)));
        show = show || !one.empty();
        filled += one;
      }
      line.remove_prefix(std::min(close + 1, line.size()));
    }
    if (!show) continue;
    if (one_line)
      absl::StrAppend(&out, out.empty() ? "" : " ", stripped(filled));
    else
      absl::StrAppend(&out, filled, "\n");
  }
  return one_line ? out + "\n" : out;
}

}  // namespace xce::slurm
