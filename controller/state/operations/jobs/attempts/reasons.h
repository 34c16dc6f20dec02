// Joins and bounds the reasons that the state machine stores. The resulting text depends only on
// the given texts, never on their codes, which some replicas may lack. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_REASONS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_REASONS_H_

#include <string>

#include "model/codes/code.h"

namespace xce::state {

struct Tables;

// "first; second" with the code of `first`, or `second` if `first` is empty.
CodedText extended(const CodedText& first, const CodedText& second);

// Cuts the text to kMaxReasonBytes, and the arguments to that size in total. An empty text loses
// its code.
CodedText bounded_reason(const Tables& tables, const CodedText& reason);

// `reason` with the text as its argument, or no reason if the text is empty.
CodedText unless_empty(code::Code<1> reason, const std::string& text);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_REASONS_H_
