// The inherited variables that a job's script or command names, as in `SAMPLE=liver sbatch a.sh`.
// The history deletes their values. It keeps 16 bits of a hash of each, so that a requeue notices
// if the caller has another value. PURE.
#ifndef XCE_SUBMISSION_INHERITANCE_NAMED_VARIABLES_H_
#define XCE_SUBMISSION_INHERITANCE_NAMED_VARIABLES_H_

#include <string>
#include <vector>

namespace xce {

// Begins the entry of an environment that lists NAME:HASH, with commas.
inline constexpr char kNamedVariables[] = "XCE_NAMED_VARIABLES=";

// That entry for the variables of `env`, or "" if none is named. It omits those that describe a
// login session or a job.
std::string named_variables_entry(const std::string& script, const std::vector<std::string>& args,
                                  std::vector<std::string> env);
// The names in that entry whose variables are missing in `env`, or have another value.
std::vector<std::string> changed_variables(const std::string& entry,
                                           const std::vector<std::string>& env);

}  // namespace xce

#endif  // XCE_SUBMISSION_INHERITANCE_NAMED_VARIABLES_H_
