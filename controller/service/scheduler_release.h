// The release that a scheduler needs to enforce what a request sets. An older scheduler would ignore
// the setting. PURE.
#ifndef XCE_CONTROLLER_SERVICE_SCHEDULER_RELEASE_H_
#define XCE_CONTROLLER_SERVICE_SCHEDULER_RELEASE_H_

#include "libxce/base/version.h"
#include "libxce/model/command.h"

namespace xce::service {

struct SchedulerRelease {
  ClusterVersion version = 0;  // 0: any scheduler from release 0.3 on will do
  const char* settings = "";   // that need it, for messages: "budgets"
};

SchedulerRelease scheduler_release_for(const Op& op);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_SCHEDULER_RELEASE_H_
