// Variables that describe the submitter's machine, and would mislead a job on another. PURE.
#ifndef XCE_SUBMISSION_INHERITANCE_LOCAL_VARIABLES_H_
#define XCE_SUBMISSION_INHERITANCE_LOCAL_VARIABLES_H_

#include <string>
#include <vector>

namespace xce {

// Removes those that name its user, its software's directories, its desktop and its proxies.
void drop_local_variables(std::vector<std::string>* env);

}  // namespace xce

#endif  // XCE_SUBMISSION_INHERITANCE_LOCAL_VARIABLES_H_
