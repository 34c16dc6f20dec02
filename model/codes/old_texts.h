// Codes for the texts of releases 0.1 to 0.4, which have none. docs/internals/codes.md lists the
// few other places where logic reads a text. PURE.
#ifndef XCE_MODEL_CODES_OLD_TEXTS_H_
#define XCE_MODEL_CODES_OLD_TEXTS_H_

#include <string_view>

#include "absl/types/span.h"
#include "model/types/coded_text.h"
#include "model/types/job.h"

namespace xce {

// Gives a text without a code the code that it would have today, if it is in the table. The text
// stays as it is. An argument that the table does not extract is "".
CodedText with_code(CodedText value);

// Applies with_code() to the reasons of a job and of its earlier attempts.
void add_codes(Job* job);

struct OldText {
  const char* code;
  // The whole text. {name} matches that argument and {} matches anything, each up to the first
  // occurrence of the words that follow it.
  std::string_view pattern;
};
// The table. The first row that matches counts.
absl::Span<const OldText> old_texts();

}  // namespace xce

#endif  // XCE_MODEL_CODES_OLD_TEXTS_H_
