// Pools, the instances behind their hosts, and changes to those. PURE. client.capnp documents the
// fields, and model/configuration/pool_rules.h has the defaults and limits.
#ifndef XCE_MODEL_TYPES_POOL_H_
#define XCE_MODEL_TYPES_POOL_H_

#include <cstdint>
#include <string>
#include <vector>

#include "model/types/coded_text.h"
#include "model/types/job.h"
#include "model/types/members.h"
#include "model/types/types.h"

namespace xce {

struct PoolStatus {
  XCE_MEMBERS(PoolStatus);
};

struct Pool {
  XCE_MEMBERS(Pool);

  bool empty() const { return name.empty(); }
};

struct Instance {
  XCE_MEMBERS(Instance);

  bool empty() const { return phase == InstancePhase::kNone; }
  bool starting() const { return phase == InstancePhase::kStarting; }
  bool running() const { return phase == InstancePhase::kRunning; }
  bool draining() const { return phase == InstancePhase::kDraining; }
  bool stopping() const { return phase == InstancePhase::kStopping; }
  // Whether it was started for its owner, and has not had a job yet.
  bool unused() const { return !planned_share.empty(); }
};

struct InstanceChange {
  XCE_MEMBERS(InstanceChange);
};

struct PoolControl {
  XCE_MEMBERS(PoolControl);
};

}  // namespace xce

#endif  // XCE_MODEL_TYPES_POOL_H_
