#include "common/base/flag_values.h"

#include <utility>

#include "absl/strings/str_join.h"

namespace xce {

CLI::Validator expecting(CLI::Validator check, std::string expected) {
  std::string description = check.get_description();
  auto reworded = [check = std::move(check), expected = std::move(expected)](std::string& text) {
    return check(text).empty() ? std::string() : absl::StrCat("'", text, "' is not ", expected);
  };
  return {std::move(reworded), std::move(description)};
}

CLI::Validator one_of(const std::vector<std::string>& words) {
  return expecting(
      CLI::IsMember(words),
      absl::StrCat(absl::StrJoin(words.begin(), words.end() - 1, ", "), " or ", words.back()));
}

}  // namespace xce
