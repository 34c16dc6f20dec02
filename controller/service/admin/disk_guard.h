// Raises the alarms about this controller's disk, and knows whose submissions are refused because
// any controller is short of space (controller/disk/disk_budget.h). A standby's alarm tells the
// primary of its shortage. Thread: the consensus thread.
#ifndef XCE_CONTROLLER_SERVICE_ADMIN_DISK_GUARD_H_
#define XCE_CONTROLLER_SERVICE_ADMIN_DISK_GUARD_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "controller/service/admin/alarms.h"
#include "controller/state/state.h"
#include "model/types/command.h"
#include "model/types/reply.h"

namespace xce::service {

struct DiskReport {
  uint64_t free_bytes = 0, needed_bytes = 0;
  // Since the last report, the full history has deleted jobs that ended up to this time; 0: none.
  int64_t displaced_until_ms = 0;
};

// Whether this asks for a step of the usual size. No shortage refuses it, because a running job
// would fail without its steps.
bool is_ordinary_step(const Op& op);

class DiskGuard {
 public:
  DiskGuard(uint64_t node_id, const state::State* state, Alarms* alarms)
      : node_id_(node_id), state_(state), alarms_(alarms) {}

  // About once a second. `nodes` has the alarms of the other controllers; `now_ms` is monotonic.
  void on_report(const DiskReport& report, const std::vector<NodeStatus>& nodes, uint64_t now_ms);
  bool refuses(const std::string& user) const { return refused_.count(user) != 0; }

 private:
  void update_alarms(const DiskReport& report, uint64_t now_ms);

  const uint64_t node_id_;
  const state::State* const state_;
  Alarms* const alarms_;
  std::set<std::string> refused_;
  bool is_short_ = false;
  uint64_t history_alarm_until_ms_ = 0;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_ADMIN_DISK_GUARD_H_
