// Answers a read of the usage ledger. Every user may read the usage that is not private.
// Thread: the consensus thread.
#ifndef XCE_CONTROLLER_SERVICE_READS_LEDGER_READ_H_
#define XCE_CONTROLLER_SERVICE_READS_LEDGER_READ_H_

#include <cstdint>

#include "controller/service/answer.h"
#include "controller/service/reads/visible_state.h"
#include "controller/service/request.h"

namespace xce::service {

// `time_ms` is the cluster time. The state's own time stands still between entries.
void answer_ledger(const VisibleState& state, int64_t time_ms, const Request& request,
                   Answer* answer);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_READS_LEDGER_READ_H_
