#include "submission/native/sheet_sections.h"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"

namespace xce::cli {
namespace {

constexpr size_t kMaxSectionNameBytes = 64;

struct Heading {
  int line = 0;
  std::string name;
  size_t begin = 0;  // of its line in the text
  size_t end = 0;
};

// Without quotes, and without the empty cells that spreadsheets add.
absl::string_view bare_line(absl::string_view line) {
  constexpr char kPadding[] = " \t,;\"";
  line.remove_prefix(std::min(line.find_first_not_of(kPadding), line.size()));
  return line.substr(0, line.find_last_not_of(kPadding) + 1);
}

bool is_heading(absl::string_view bare) {
  return bare.size() > 2 && bare.size() <= kMaxSectionNameBytes && bare.front() == '[' &&
         bare.back() == ']' && absl::ascii_isalpha(bare[1]) &&
         std::all_of(bare.begin() + 1, bare.end() - 1,
                     [](char c) { return absl::ascii_isalnum(c) || c == '_' || c == '-'; });
}

// 2 for the samples of Illumina's formats 1 and 2, and 1 for those of another application.
int rank_of(const Heading& heading) {
  const std::string name = absl::AsciiStrToLower(heading.name);
  if (name == "[data]" || name == "[bclconvert_data]") return 2;
  return absl::EndsWith(name, "_data]") ? 1 : 0;
}

}  // namespace

absl::Status keep_sample_section(std::string* text) {
  std::vector<Heading> headings;
  int number = 0;
  int first_line = 0;  // that is not blank
  bool has_columns = false;
  for (const absl::string_view line : absl::StrSplit(*text, '\n')) {
    ++number;
    const absl::string_view bare = bare_line(line);
    if (first_line == 0 && !bare.empty()) first_line = number;
    has_columns = has_columns || bare.find_first_of(",;\t") != absl::string_view::npos;
    const auto begin = static_cast<size_t>(line.data() - text->data());
    if (is_heading(bare)) {
      headings.push_back({number, std::string(bare), begin, begin + line.size()});
    }
  }
  if (headings.empty()) return absl::OkStatus();
  const auto best =
      std::max_element(headings.begin(), headings.end(),
                       [](const Heading& a, const Heading& b) { return rank_of(a) < rank_of(b); });
  // One of these signs alone may be a column name or a value in brackets.
  const int signs = static_cast<int>(headings[0].line == first_line) +
                    static_cast<int>(headings.size() > 1) + static_cast<int>(rank_of(*best) != 0);
  if (signs < 2 || (rank_of(*best) == 0 && !has_columns)) return absl::OkStatus();
  const auto is_rival = [&best](const Heading& other) { return rank_of(other) == rank_of(*best); };
  if (std::any_of(best + 1, headings.end(), is_rival)) {
    return absl::InvalidArgumentError(
        absl::StrCat(best->line, ": the sheet has sections such as ", best->name,
                     ", and it is not clear which one lists the samples; keep only that table"));
  }
  const size_t end = best + 1 == headings.end() ? text->size() : best[1].begin;
  *text = std::string(best->line - 1, '\n') + text->substr(best->end, end - best->end);
  return absl::OkStatus();
}

}  // namespace xce::cli
