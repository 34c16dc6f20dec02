#include "cli/synonyms.h"

#include <algorithm>

#include "absl/strings/str_split.h"

namespace xce::cli {

std::string verb_for(const std::string& word, const std::vector<std::string>& verbs) {
  constexpr const char* kSynonyms[] = {"add create", "remove delete", "show list status",
                                       "modify update set"};
  if (std::find(verbs.begin(), verbs.end(), word) != verbs.end()) return word;
  for (const char* const line : kSynonyms) {
    const std::vector<std::string> same = absl::StrSplit(line, ' ');
    if (std::find(same.begin(), same.end(), word) == same.end()) continue;
    const auto verb = std::find_first_of(same.begin(), same.end(), verbs.begin(), verbs.end());
    if (verb != same.end()) return *verb;
  }
  return word;
}

}  // namespace xce::cli
