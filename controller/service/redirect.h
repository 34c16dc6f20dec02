// What a controller answers to a request that only a serving primary may answer. A standby that
// knows the primary redirects the client to it. In every other case the client gets the reason, and
// tries the next controller (libxce/failover/failover.h). No request is forwarded.
#ifndef XCE_CONTROLLER_SERVICE_REDIRECT_H_
#define XCE_CONTROLLER_SERVICE_REDIRECT_H_

#include "controller/consensus/replica.h"
#include "controller/service/admin/local_node.h"
#include "controller/service/answer.h"

namespace xce::service {

// Turns `answer` into a redirect or a refusal. Thread: the consensus thread.
void redirect_or_refuse(const LocalNode& node, const consensus::Members& members, Answer* answer);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_REDIRECT_H_
