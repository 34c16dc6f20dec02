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

  // Call it before the starts of the same round, which may use up a guarantee.
  void check_rights(const Situation& now, const std::vector<Eviction>& evictions);
  // Call these two before the state changes. The starts of the same round have been applied.
  void on_evictions(const Situation& now, const std::vector<Eviction>& evictions,
                    bool follows_starts);
  void on_start(const Situation& now, const Tenant& started);
  void on_settled(const Situation& now);
  // A new scheduler does not know for whom room was made.
  void on_restart() { preemptors_.clear(); }
  // The host has failed or is drained, so the room that was made there is gone.
  void on_lost_host(const Situation& now, const std::string& host);
  const Claimants& claimants() const { return with_room_; }

 private:
  void check_victims(const Situation& now, JobId id, const std::vector<const Tenant*>& victims,
                     const Claimants& claimants);
  void check_owed_room(const Situation& now, const Waiter& job);
  void check_delivery(const Situation& now, const Waiter& job);
  void check_tasks(const Situation& now, const Waiter& job);

  Findings& findings_;
  bool has_started_claimant_ = false;                         // in the round of the evictions
  std::set<std::pair<JobId, std::string>> hosts_of_victims_;  // by their preemptor
  std::set<JobId> preemptors_;                                // that have not started
  Claimants with_room_;         // the same, with those whose room others may have taken
  bool was_protected_ = false;  // at check_rights()
  JobId owed_job_ = 0;          // the first job, while it has a right to room
  int64_t owed_ms_ = 0;         // by when it must start
};

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_PREEMPTION_CHECKS_H_
