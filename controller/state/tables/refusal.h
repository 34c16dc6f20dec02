// Refusals of the state machine. PURE.
#ifndef XCE_CONTROLLER_STATE_TABLES_REFUSAL_H_
#define XCE_CONTROLLER_STATE_TABLES_REFUSAL_H_

#include <utility>

#include "model/codes/code.h"
#include "model/types/command.h"

namespace xce::state {

// A result with the status and the Why of the code's row: refuse(code::kNoSuchQueue(name)).
// `message` must come from a constant of model/codes.
inline Result refuse(CodedText message) {
  const CodeRow& row = *find_code(message.code());
  Result result;
  result.status = row.status;
  result.why = row.why;
  result.message = std::move(message);
  return result;
}

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TABLES_REFUSAL_H_
