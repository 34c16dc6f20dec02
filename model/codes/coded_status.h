// Carries a CodedText through an interface that reports its errors as absl::Status. PURE.
#ifndef XCE_MODEL_CODES_CODED_STATUS_H_
#define XCE_MODEL_CODES_CODED_STATUS_H_

#include "absl/status/status.h"
#include "model/codes/code.h"

namespace xce {

// An error whose message is the text. The code and the arguments are its payloads.
absl::Status coded_status(absl::StatusCode kind, const CodedText& value);

// The value that coded_status() was given. Any other error gives its message without a code.
CodedText coded_text_of(const absl::Status& status);
// The same, but any other error gives `otherwise` with the message as its argument.
CodedText coded_text_of(const absl::Status& status, code::Code<1> otherwise);

}  // namespace xce

#endif  // XCE_MODEL_CODES_CODED_STATUS_H_
