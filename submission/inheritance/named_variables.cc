#include "submission/inheritance/named_variables.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string_view>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/base/hash.h"
#include "submission/inheritance/local_variables.h"

namespace xce {
namespace {

std::string name_with_hash(const std::string& entry) {
  return absl::StrCat(entry.substr(0, entry.find('=')), ":",
                      absl::Hex(static_cast<uint16_t>(fnv1a(entry))));
}

bool describes_session(const std::string& entry) {
  for (const char* const beginning : {"XCE_", "_=", "TERM=", "LANG=", "LC_", "SHLVL=", "PS1="})
    if (absl::StartsWith(entry, beginning)) return true;
  return false;
}

}  // namespace

std::string named_variables_entry(const std::string& script, const std::vector<std::string>& args,
                                  std::vector<std::string> env) {
  drop_local_variables(&env);
  std::map<std::string_view, const std::string*> unnamed;
  for (const std::string& entry : env) {
    if (!describes_session(entry))
      unnamed.emplace(std::string_view(entry).substr(0, entry.find('=')), &entry);
  }
  std::set<std::string> named;
  const auto read_words = [&](std::string_view text) {
    const auto is_in_name = [](unsigned char c) { return absl::ascii_isalnum(c) || c == '_'; };
    for (auto at = text.begin(); (at = std::find_if(at, text.end(), is_in_name)) != text.end();) {
      const auto end = std::find_if_not(at, text.end(), is_in_name);
      if (const auto found = unnamed.extract(text.substr(at - text.begin(), end - at)))
        named.insert(name_with_hash(*found.mapped()));
      at = end;
    }
  };
  read_words(script);
  for (const std::string& argument : args) read_words(argument);
  return named.empty() ? "" : kNamedVariables + absl::StrJoin(named, ",");
}

std::vector<std::string> changed_variables(const std::string& entry,
                                           const std::vector<std::string>& env) {
  std::set<std::string> named =
      absl::StrSplit(entry.substr(entry.find('=') + 1), ',', absl::SkipEmpty());
  for (const std::string& present : env) named.erase(name_with_hash(present));
  std::vector<std::string> names;
  names.reserve(named.size());
  for (const std::string& one : named) names.push_back(one.substr(0, one.find(':')));
  return names;
}

}  // namespace xce
