// Services: jobs that are kept running behind one address. client.capnp documents the fields. PURE.
#ifndef XCE_MODEL_TYPES_SERVICE_H_
#define XCE_MODEL_TYPES_SERVICE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "model/types/coded_text.h"
#include "model/types/members.h"

namespace xce {

struct ServiceReplica {
  XCE_MEMBERS(ServiceReplica);
};

struct ServiceRecord {
  XCE_MEMBERS(ServiceRecord);
};

struct ServiceControl {
  XCE_MEMBERS(ServiceControl);
};

}  // namespace xce

#endif  // XCE_MODEL_TYPES_SERVICE_H_
