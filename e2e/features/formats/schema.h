// The schemas of the wire, the log and snapshots as lines of text: one for each field and each value
// of an enumeration, with its place in a message.
#ifndef XCE_E2E_FEATURES_FORMATS_SCHEMA_H_
#define XCE_E2E_FEATURES_FORMATS_SCHEMA_H_

#include <map>
#include <string>

namespace xce::formats {

// Each line with its `$since` annotation, or "".
std::map<std::string, std::string> schema_lines();

}  // namespace xce::formats

#endif  // XCE_E2E_FEATURES_FORMATS_SCHEMA_H_
