// Accounts with their users, qualities of service and licences: what jobs are charged to, and what
// these may have. PURE. client.capnp documents the fields.
#ifndef XCE_MODEL_TYPES_POLICY_H_
#define XCE_MODEL_TYPES_POLICY_H_

#include <cstdint>
#include <string>
#include <vector>

#include "model/types/members.h"
#include "model/types/pool.h"
#include "model/types/rare.h"
#include "model/types/topology.h"
#include "model/types/types.h"

namespace xce {

struct Quota {  // 0: any, unless zero_limits says otherwise; see model/accounting/quota.h
  XCE_MEMBERS(Quota);
};

struct TimeBudget {  // see model/accounting/budget.h
  XCE_MEMBERS(TimeBudget);
};

struct TimeUsed {
  XCE_MEMBERS(TimeUsed);
};

struct QueueQuota {  // see model/accounting/queue_limits.h
  XCE_MEMBERS(QueueQuota);
};

struct Association {  // an account, or a user in one
  XCE_MEMBERS(Association);
};

struct Qos {
  XCE_MEMBERS(Qos);
};

struct License {
  XCE_MEMBERS(License);
};

struct Scheduling {  // see model/configuration/scheduling.h
  XCE_MEMBERS(Scheduling);
};

struct Policy {  // one of the kinds
  XCE_MEMBERS(Policy);
};

// Tells it from every other one, and orders them: "account lab", "account lab user ann", "license
// matlab", "pool gpu", "qos high", "scheduling", "topology".
std::string key_of(const Policy& policy);

// Whether the record is an account, a user, a QOS or a license. Releases before 0.5 and the C API
// can represent only these.
constexpr bool is_accounting(PolicyKind kind) { return kind < PolicyKind::kTopology; }

}  // namespace xce

#endif  // XCE_MODEL_TYPES_POLICY_H_
