#include "submission/native/pasted_dashes.h"

#include <string_view>

#include "absl/strings/str_cat.h"
#include "model/text/words.h"

namespace xce::cli {

std::string pasted_dash_advice(const std::string& word) {
  constexpr size_t kDashBytes = 3;
  constexpr size_t kMaxShownBytes = 100;
  std::string_view name = word;
  bool is_pasted = false;
  while (!name.empty()) {
    const std::string_view first = name.substr(0, kDashBytes);
    const bool is_dash = (first >= "\u2010" && first <= "\u2015") || first == "\u2212";
    if (!is_dash && name[0] != '-') break;
    is_pasted = is_pasted || is_dash;
    name.remove_prefix(is_dash ? kDashBytes : 1);
  }
  if (!is_pasted) return "";
  return absl::StrCat("; it begins with a typographic dash, so type ",
                      name.size() == 1 ? "-" : "--", printable(name.substr(0, kMaxShownBytes)),
                      " instead");
}

}  // namespace xce::cli
