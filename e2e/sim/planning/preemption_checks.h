// Every victim is needed, its preemptor starts, and a job with a right to room gets it. PURE.
#ifndef XCE_E2E_SIM_PLANNING_PREEMPTION_CHECKS_H_
#define XCE_E2E_SIM_PLANNING_PREEMPTION_CHECKS_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "e2e/sim/planning/rivals.h"

namespace xce::planning {

// The first time at which preemptions could make room for the job, or kNoTime.
int64_t preemption_time_ms(const Situation& now, const Waiter& job);

class PreemptionChecks {
 public:
  explicit PreemptionChecks(Findings* findings) : findings_(*findings) {}

  // Call these two when the scheduler decides. The first takes the victims of one job.
  void check_rights(const Situation& now, const std::vector<Eviction>& evictions);
  void check_victims(const Situation& now, const std::vector<Eviction>& evictions);
  // Call these two before the state changes.
  void on_evictions(const Situation& now, const std::vector<Eviction>& evictions);
  void on_start(const Situation& now, const Tenant& started);
  void on_settled(const Situation& now);
  // A new scheduler does not know for whom room was made.
  void on_restart() { preemptors_.clear(); }
  // The host has failed or is drained, so the room that was made there is gone.
  void on_lost_host(const Situation& now, const std::string& host);
  const Claimants& claimants() const { return with_room_; }

 private:
  void check_victims_of(const Situation& now, JobId id, const std::vector<const Tenant*>& victims);
  void check_owed_room(const Situation& now, const Waiter& job);
  void check_delivery(const Situation& now, const Waiter& job);
  void check_tasks(const Situation& now, const Waiter& job);

  Findings& findings_;
  // By their preemptor, with how many reservations of a number of hosts had each at the eviction.
  std::map<std::pair<JobId, std::string>, size_t> hosts_of_victims_;
  std::set<JobId> preemptors_;  // that have not started
  Claimants with_room_;         // the same, with those whose room others may have taken
  JobId owed_job_ = 0;          // the first job, while it has a right to room
  int64_t owed_ms_ = 0;         // by when it must start
};

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_PREEMPTION_CHECKS_H_
