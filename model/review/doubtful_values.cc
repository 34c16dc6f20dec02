#include "model/review/doubtful_values.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "model/settings/setting_syntax.h"
#include "model/text/parse.h"

namespace xce::cli {

std::string doubt_about_value(SettingType type, const std::string& name, const std::string& text,
                              ValueSyntax syntax) {
  const std::string meant = syntax_of(type).reset_word;
  const bool has_words = syntax == ValueSyntax::kWords;
  if (double value = 1; is_limit(type) && absl::SimpleAtod(text, &value) && value == 0) {
    if (syntax == ValueSyntax::kNumbers) return absl::StrCat(name, " ", text, " means no limit");
    const bool can_be_zero = type == SettingType::kQuota || type == SettingType::kTimeQuota;
    return absl::StrCat(name, " ", text, " means no limit; write ",
                        can_be_zero && has_words ? "'zero' to allow nothing, or " : "", "'", meant,
                        "' to silence this warning");
  }
  if (meant.empty() || !split_commas(text).empty()) return "";
  return absl::StrCat(name, " is empty, which means '", meant, "'",
                      has_words ? "; write that to silence this warning" : "");
}

}  // namespace xce::cli
