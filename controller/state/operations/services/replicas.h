// Keeps the wanted number of jobs running for each service. PURE.
//
//   starting ──► ready ◄──► unready        The API servers report readiness.
//      │           ▼           │
//      │       retiring        │           It gets no new requests, and finishes those that it has.
//      └──────► stopping ◄─────┘           Its job is killed.
//
// A replica is *due for replacement* if it has an old revision, its host is drained, or its time
// limit is near. One new replica is then added, and an old one retires when the new one is ready.
// If the new one finds no room, an old one retires first, unless it is the last. A replica that
// ends, becomes unready or loses its host is replaced at once, except for the back-off after
// crashes.
//
// Replicas spread without the scheduler's help: each is added when the previous one has been
// placed, and avoids the others' hosts for a moment.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_SERVICES_REPLICAS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_SERVICES_REPLICAS_H_

#include "controller/state/tables/tables.h"

namespace xce::state {

// Call for each tick: marks the services whose ServiceRecord::due_ms has come.
void wake_services(ApplyContext& context);

// Call once for each log entry, after its commands.
void follow_services(ApplyContext& context);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_SERVICES_REPLICAS_H_
