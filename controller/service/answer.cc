#include "controller/service/answer.h"

#include <utility>

#include "model/codes/code.h"
#include "xce/errnox.h"

namespace xce::service {

void Answer::refuse(CodedText refusal) {
  const CodeRow* const row = find_code(refusal.code());
  // A text that is not a refusal of the table is a bug, but the request must still fail.
  status = row != nullptr && row->status != 0 ? row->status : E_XCE_INVALID;
  why = row != nullptr ? row->why : Why::kNone;
  outcome = status == E_XCE_OUTCOME_UNKNOWN ? kUnknown : kNotApplied;
  message = std::move(refusal);
}

XCE_DEFINE_OUT_OF_LINE(Answer);

}  // namespace xce::service
