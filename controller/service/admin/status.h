// Describes this controller and the cluster, in any role. Thread: the consensus thread.
#ifndef XCE_CONTROLLER_SERVICE_ADMIN_STATUS_H_
#define XCE_CONTROLLER_SERVICE_ADMIN_STATUS_H_

#include <cstdint>
#include <string>

#include "controller/consensus/replica.h"
#include "controller/service/admin/alarms.h"
#include "controller/service/admin/local_node.h"
#include "controller/service/answer.h"
#include "controller/service/monitors/reach_monitor.h"
#include "controller/service/monitors/scheduler_monitor.h"
#include "controller/service/request.h"
#include "controller/service/time/timekeeper.h"
#include "controller/state/state.h"

namespace xce::service {

class StatusReporter {
 public:
  StatusReporter(const state::State* state, const consensus::Replica* replica,
                 const Timekeeper* time, const LocalNode* node, const ReachMonitor* reach,
                 const SchedulerMonitor* scheduler, const Alarms* alarms)
      : state_(state),
        replica_(replica),
        time_(time),
        node_(node),
        reach_(reach),
        scheduler_(scheduler),
        alarms_(alarms),
        started_us_(time->now_us()) {}

  ClusterStatus cluster_status() const;
  // The warnings for operators, other than a failed disk; empty if there are none.
  std::string trouble() const;
  // The body of the answer to clusterStatus or clusterConf.
  Body body_for(OpCode ask) const;

 private:
  const state::State* const state_;
  const consensus::Replica* const replica_;
  const Timekeeper* const time_;
  const LocalNode* const node_;
  const ReachMonitor* const reach_;
  const SchedulerMonitor* const scheduler_;
  const Alarms* const alarms_;
  const uint64_t started_us_;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_ADMIN_STATUS_H_
