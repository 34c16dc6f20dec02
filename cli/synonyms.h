// Lets every group of commands accept each common spelling of a verb. PURE.
#ifndef XCE_CLI_SYNONYMS_H_
#define XCE_CLI_SYNONYMS_H_

#include <string>
#include <vector>

namespace xce::cli {

// The one of a group's `verbs` that means the same as `word`, such as "add" for "create". Returns
// `word` if it is one of the verbs, or if none means the same.
std::string verb_for(const std::string& word, const std::vector<std::string>& verbs);

}  // namespace xce::cli

#endif  // XCE_CLI_SYNONYMS_H_
