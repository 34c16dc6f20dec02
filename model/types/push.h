// What controllers push to a connection: events, and what is not about the state. PURE.
#ifndef XCE_MODEL_TYPES_PUSH_H_
#define XCE_MODEL_TYPES_PUSH_H_

#include <cstdint>
#include <string>
#include <variant>

#include "model/types/access.h"
#include "model/types/event.h"
#include "model/types/members.h"

namespace xce {

struct Gap {  // events up to this revision are lost: the consumer takes the state anew
  Index revision = 0;
};
struct Wakeup {};
struct SchedAdmin {  // to the active scheduler: a command for it
  XCE_MEMBERS(SchedAdmin);
};

struct OutputQuery {  // to a worker: a piece of a job's output is wanted
  XCE_MEMBERS(OutputQuery);
};

struct OutputChunk {  // the answer to either of them
  XCE_MEMBERS(OutputChunk);
};

using Push = std::variant<Event, Gap, Wakeup, SchedAdmin, OutputQuery>;

}  // namespace xce

#endif  // XCE_MODEL_TYPES_PUSH_H_
