// Tells the lack of a right from other refusals. PURE.
#ifndef XCE_CONTROLLER_STATE_TABLES_DENIAL_H_
#define XCE_CONTROLLER_STATE_TABLES_DENIAL_H_

#include "model/codes/site.h"
#include "model/types/coded_text.h"
#include "xce/errnox.h"

namespace xce::state {

// Whether a refusal means that the sender may not do that.
inline bool is_denial(int status, const CodedText& message) {
  return status == E_XCE_PERM || status == E_XCE_AUTH || message.is(code::kQosAccessDenied);
}

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TABLES_DENIAL_H_
