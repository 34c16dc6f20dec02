// Sample sheets with sections such as [Header] and [Data], as sequencers write them.
#ifndef XCE_SUBMISSION_NATIVE_SHEET_SECTIONS_H_
#define XCE_SUBMISSION_NATIVE_SHEET_SECTIONS_H_

#include <string>

#include "absl/status/statusor.h"

namespace xce::cli {

struct SheetSection {
  int line = 0;  // of its heading; 0: the sheet has no sections
  std::string name;
};

// If the text has sections, empties all lines outside the one that lists the samples, so that line
// numbers stay the same. InvalidArgument begins with a line number.
absl::StatusOr<SheetSection> keep_sample_section(std::string* text);

}  // namespace xce::cli

#endif  // XCE_SUBMISSION_NATIVE_SHEET_SECTIONS_H_
