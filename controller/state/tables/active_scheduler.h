// The scheduler whose decisions the cluster accepts. PURE.
#ifndef XCE_CONTROLLER_STATE_TABLES_ACTIVE_SCHEDULER_H_
#define XCE_CONTROLLER_STATE_TABLES_ACTIVE_SCHEDULER_H_

#include <cstdint>
#include <string>

#include "model/types/command.h"

namespace xce::state {

struct ActiveScheduler {  // epoch 0: there never was one
  uint64_t epoch = 0;
  ClientId client;
  std::string name;
};

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TABLES_ACTIVE_SCHEDULER_H_
