// Requests of clients that are no commands of the replicated log. PURE. client.capnp documents the
// fields.
#ifndef XCE_MODEL_TYPES_REQUEST_H_
#define XCE_MODEL_TYPES_REQUEST_H_

#include <cstdint>
#include <string>
#include <vector>

#include "model/types/access.h"
#include "model/types/members.h"
#include "model/types/types.h"

namespace xce {

struct OutputRequest {  // a piece of a job's output
  XCE_MEMBERS(OutputRequest);
};

struct Subscription {
  XCE_MEMBERS(Subscription);
};

struct Estimate {  // of a waiting job's start
  XCE_MEMBERS(Estimate);
};

struct EstimateList {
  XCE_MEMBERS(EstimateList);
};

struct MemberControl {  // a change of the controllers, or of which one is the primary
  enum Action : uint8_t { kAdd, kRemove, kReplace, kTransfer };
  XCE_MEMBERS(MemberControl);
};

struct BackupPosition {
  XCE_MEMBERS(BackupPosition);
};

struct Person {  // whom an apiserver has authenticated, and for whom it asks
  XCE_MEMBERS(Person);
};

}  // namespace xce

#endif  // XCE_MODEL_TYPES_REQUEST_H_
