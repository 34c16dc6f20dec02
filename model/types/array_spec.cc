#include "model/types/array_spec.h"

#include <algorithm>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace xce {
namespace {

// Digits alone: no sign, no space.
bool read_number(std::string_view text, uint32_t* out) {
  return !text.empty() && text.find_first_not_of("0123456789") == text.npos &&
         absl::SimpleAtoi(absl::string_view(text.data(), text.size()), out);
}

// "5", "0-9" or "0-9:2" at the end of the list. "", or what is wrong. It stops one index
// beyond kMaxArrayTasks.
std::string read_range(std::string_view text, std::vector<uint32_t>* to) {
  const size_t colon = text.find(':');
  const std::string_view ends = text.substr(0, colon);
  const size_t dash = ends.find('-');
  uint32_t first, last, step = 1;
  if (!read_number(ends.substr(0, dash), &first)) return "an index is missing";
  last = first;
  if (dash != ends.npos && !read_number(ends.substr(dash + 1), &last)) return "a range has no end";
  if (colon != text.npos && dash == ends.npos) return "a step needs a range";
  if (colon != text.npos && (!read_number(text.substr(colon + 1), &step) || step == 0))
    return "the step must be 1 or more";
  if (last < first) return "a range ends before it begins";
  for (uint64_t i = first; i <= last && to->size() <= kMaxArrayTasks; i += step)
    to->push_back(static_cast<uint32_t>(i));
  return "";
}

}  // namespace

absl::StatusOr<ArraySpec> parse_array_spec(std::string_view text) {
  const auto bad = [&](const std::string& why) {
    return absl::InvalidArgumentError(absl::StrCat(
        "array '", std::string(text.substr(0, 100)), "': ", why,
        "; use a form such as '0-9', '1,3,5', '0-9:2' or '0-9%4' (4 tasks at a time)"));
  };
  ArraySpec spec;
  const size_t percent = text.find('%');
  if (percent != text.npos &&
      (!read_number(text.substr(percent + 1), &spec.limit) || spec.limit == 0))
    return bad("the number after % must be 1 or more");
  for (const std::string& piece :
       std::vector<std::string>(absl::StrSplit(std::string(text.substr(0, percent)), ','))) {
    const std::string wrong = read_range(piece, &spec.indices);
    if (!wrong.empty())
      return bad(absl::StrCat("'", piece, "' is neither an index nor a range: ", wrong));
    if (spec.indices.size() > kMaxArrayTasks)
      return absl::OutOfRangeError(absl::StrCat("the array has more than ", kMaxArrayTasks,
                                                " tasks; split it into several arrays"));
  }
  std::sort(spec.indices.begin(), spec.indices.end());
  return spec;
}

}  // namespace xce
