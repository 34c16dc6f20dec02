// Sample sheets with sections such as [Header] and [Data], as sequencers write them.
#ifndef XCE_SUBMISSION_NATIVE_SHEET_SECTIONS_H_
#define XCE_SUBMISSION_NATIVE_SHEET_SECTIONS_H_

#include <string>

#include "absl/status/status.h"

namespace xce::cli {

// If the text has sections, empties all lines outside the one that lists the samples, so that line
// numbers stay the same. InvalidArgument begins with a line number.
absl::Status keep_sample_section(std::string* text);

}  // namespace xce::cli

#endif  // XCE_SUBMISSION_NATIVE_SHEET_SECTIONS_H_
