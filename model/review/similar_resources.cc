#include "model/review/similar_resources.h"

#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "model/text/parse.h"
#include "model/text/words.h"

namespace xce::cli {

std::vector<std::string> similar_resources(const JobSpec& spec, const std::vector<Host>& hosts) {
  std::set<std::string> asked;
  for (const Gres& gres : spec.gres) asked.insert(gres.name);
  for (const Gres& gres : spec.options->task_gres) asked.insert(gres.name);
  for (const Gres& gres : spec.options->total_gpus) asked.insert(gres.name);
  std::set<std::string> offered;
  for (const Host& host : hosts) {
    for (const Gres& gres : host.attrs.gres) offered.insert(gres.name);
  }
  const auto kind_of = [](const std::string& name) { return name.substr(0, name.find(':')); };
  std::vector<std::string> lines;
  for (const std::string& name : asked) {
    const std::string kind = absl::AsciiStrToLower(kind_of(name));
    bool is_offered = false;
    std::vector<std::string> similar;
    for (const std::string& other : offered) {
      is_offered = is_offered || name == other || name == kind_of(other);
      if (!nearest(kind, {absl::AsciiStrToLower(kind_of(other))}).empty()) similar.push_back(other);
    }
    if (is_offered || similar.empty()) continue;
    lines.push_back(printable(
        absl::StrCat("no host has '", name, "', but there is ", absl::StrJoin(similar, ", "))));
  }
  return lines;
}

}  // namespace xce::cli
