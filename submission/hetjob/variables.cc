#include "submission/hetjob/variables.h"

#include <map>
#include <string_view>

namespace xce::hetjob {
namespace {

using PartValues = std::map<std::string_view, std::string_view>;  // by name, without its suffix

PartValues values_of_part(const std::vector<std::string>& env, size_t part) {
  const std::string suffix = names_for_part("", part).front() + "=";
  PartValues values;
  constexpr std::string_view kHidden = kHiddenPrefix;
  for (std::string_view entry : env) {
    if (entry.substr(0, kHidden.size()) == kHidden) entry.remove_prefix(kHidden.size());
    const size_t at = entry.find(suffix);
    if (at != std::string_view::npos && at + suffix.size() == entry.find('=') + 1)
      values[entry.substr(0, at)] = entry.substr(at + suffix.size());
  }
  values.erase("SLURM_JOB_ID");
  values.erase("SLURM_JOBID");
  return values;
}

}  // namespace

std::vector<std::string> names_for_part(const std::string& name, size_t part) {
  const std::string number = std::to_string(part);
  return {name + "_HET_GROUP_" + number, name + "_PACK_GROUP_" + number};
}

std::vector<std::string> environment_of_part(const std::vector<std::string>& env, size_t part) {
  const PartValues first = values_of_part(env, 0);
  const PartValues own = values_of_part(env, part);
  std::vector<std::string> out;
  for (const std::string_view entry : env) {
    const std::string_view name = entry.substr(0, entry.find('='));
    const auto of_first = first.find(name);
    // Another value is one that the script has set.
    const bool describes_first = of_first != first.end() && name.size() < entry.size() &&
                                 entry.substr(name.size() + 1) == of_first->second;
    if (!describes_first && own.count(name) == 0) out.emplace_back(entry);
  }
  for (const auto& [name, value] : own)
    if (!value.empty()) out.push_back(std::string(name).append("=").append(value));
  return out;
}

}  // namespace xce::hetjob
