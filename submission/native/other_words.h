// Suggestions for unknown commands and options, on the command line and in #XCE lines. PURE.
#ifndef XCE_SUBMISSION_NATIVE_OTHER_WORDS_H_
#define XCE_SUBMISSION_NATIVE_OTHER_WORDS_H_

#include <string>
#include <vector>

namespace xce::cli {

// What a user who typed `word` most likely meant: XCE's name for another scheduler's word, or else a
// similar word. It begins with one of `known`, and may add an example. "" if there is none.
std::string hint_for(const std::string& word, const std::vector<std::string>& known);

}  // namespace xce::cli

#endif  // XCE_SUBMISSION_NATIVE_OTHER_WORDS_H_
