// The variables that a user gave a job with --env. The history deletes their values, but keeps their
// names, so that a requeue does not run the job without them. PURE.
#ifndef XCE_MODEL_TEXT_GIVEN_VARIABLES_H_
#define XCE_MODEL_TEXT_GIVEN_VARIABLES_H_

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "model/text/variable_list.h"

namespace xce::cli {

// Begins the entry of an environment that lists the names.
inline constexpr char kGivenVariables[] = "XCE_GIVEN_VARIABLES=";

inline std::set<std::string> given_variables(const std::vector<std::string>& environment) {
  for (const std::string& entry : environment) {
    if (absl::StartsWith(entry, kGivenVariables)) {
      return absl::StrSplit(entry.substr(sizeof kGivenVariables - 1), ',', absl::SkipEmpty());
    }
  }
  return {};
}

// Sets each KEY=VALUE of `given`, and records its name.
inline std::vector<std::string> with_given_variables(std::vector<std::string> environment,
                                                     const std::vector<std::string>& given) {
  std::set<std::string> names = given_variables(environment);
  VariableList all(std::move(environment));
  for (const std::string& entry : given) {
    all.put(entry);
    names.insert(entry.substr(0, entry.find('=')));
  }
  if (!names.empty()) all.put(kGivenVariables + absl::StrJoin(names, ","));
  return std::move(all).take();
}

}  // namespace xce::cli

#endif  // XCE_MODEL_TEXT_GIVEN_VARIABLES_H_
