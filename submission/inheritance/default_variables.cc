#include "submission/inheritance/default_variables.h"

#include <algorithm>
#include <set>
#include <string_view>

#include "absl/strings/match.h"

namespace xce {
namespace {

constexpr char kDefaultPrefix[] = "XCE_DEFAULT_OF_";

void erase_entries(const std::set<std::string>& entries, std::vector<std::string>* env) {
  const auto is_listed = [&entries](const std::string& entry) { return entries.count(entry) != 0; };
  env->erase(std::remove_if(env->begin(), env->end(), is_listed), env->end());
}

}  // namespace

void drop_inherited_defaults(std::vector<std::string>* env) {
  std::set<std::string> inherited;
  for (const std::string& entry : *env) {
    if (absl::StartsWith(entry, kDefaultPrefix))
      inherited.insert({entry, entry.substr(std::string_view(kDefaultPrefix).size())});
  }
  erase_entries(inherited, env);
}

bool has_variable(const std::vector<std::string>& env, const std::string& name) {
  const std::string prefix = name + "=";
  return std::any_of(env.begin(), env.end(), [&prefix](const std::string& entry) {
    return entry.size() > prefix.size() && absl::StartsWith(entry, prefix);
  });
}

void set_default(const std::string& name, const std::string& value, std::vector<std::string>* env) {
  if (has_variable(*env, name)) return;
  erase_entries({name + "="}, env);
  env->push_back(name + "=" + value);
  env->push_back(kDefaultPrefix + env->back());
}

}  // namespace xce
