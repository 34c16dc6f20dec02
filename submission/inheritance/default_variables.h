// Variables that XCE sets only if the user has not. A second variable repeats such a value, so a
// job or step that inherits it from another job gets its own. PURE.
#ifndef XCE_SUBMISSION_INHERITANCE_DEFAULT_VARIABLES_H_
#define XCE_SUBMISSION_INHERITANCE_DEFAULT_VARIABLES_H_

#include <string>
#include <vector>

namespace xce {

// Removes the values that set_default() has given to another job, unless the user has changed them.
void drop_inherited_defaults(std::vector<std::string>* env);

// Whether the variable has a value other than "".
bool has_variable(const std::vector<std::string>& env, const std::string& name);

// Does nothing if has_variable().
void set_default(const std::string& name, const std::string& value, std::vector<std::string>* env);

}  // namespace xce

#endif  // XCE_SUBMISSION_INHERITANCE_DEFAULT_VARIABLES_H_
