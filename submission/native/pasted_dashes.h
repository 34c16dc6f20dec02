// Options whose dashes a word processor or a web page has replaced. No I/O.
#ifndef XCE_SUBMISSION_NATIVE_PASTED_DASHES_H_
#define XCE_SUBMISSION_NATIVE_PASTED_DASHES_H_

#include <string>

namespace xce::cli {

// For a word that begins with a typographic dash: "; it begins with ...". Otherwise "".
std::string pasted_dash_advice(const std::string& word);

}  // namespace xce::cli

#endif  // XCE_SUBMISSION_NATIVE_PASTED_DASHES_H_
