// Every victim is needed, its preemptor starts, and a job with a right to room gets it. PURE.
#ifndef XCE_E2E_SIM_PLANNING_PREEMPTION_CHECKS_H_
#define XCE_E2E_SIM_PLANNING_PREEMPTION_CHECKS_H_

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "e2e/sim/planning/situation.h"

namespace xce::planning {

// The first time at which preemptions could make room for the job, or kNoTime.
int64_t preemption_time_ms(const Situation& now, const Waiter& job);

class PreemptionChecks {
 public:
  explicit PreemptionChecks(Findings* findings) : findings_(*findings) {}

  // Call it before the starts of the same round, which may use up a guarantee.
  void check_rights(const Situation& now, const std::vector<Eviction>& evictions);
  // Call these two before the state changes. The starts of the same round have been applied.
  void on_evictions(const Situation& now, const std::vector<Eviction>& evictions,
                    const std::vector<Dispatch>& starts);
  void on_start(const Situation& now, const Tenant& started);
  void on_settled(const Situation& now);
  // A new scheduler does not know for whom room was made.
  void on_restart() { preemptors_.clear(); }
  // Whether jobs have been preempted for this one, which then does not wait for its turn.
  bool has_room_made(const Job& job) const;

 private:
  void check_need(const Situation& now, const Waiter& job,
                  const std::vector<const Tenant*>& victims);
  void check_delivery(const Situation& now, const Waiter& job);
  void check_tasks(const Situation& now, const Waiter& job);

  Findings& findings_;
  std::set<JobId> preemptors_;  // that have not started
  std::set<JobId> with_room_;   // the same, with those whose room others may have taken
  bool was_protected_ = false;  // at check_rights()
  JobId owed_job_ = 0;          // the first job, while it has a right to room
  int64_t owed_ms_ = 0;         // by when it must start
};

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_PREEMPTION_CHECKS_H_
