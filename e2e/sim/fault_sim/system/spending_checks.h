// "A pool never spends without progress or past its budget", checked against accounts of its own.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_SPENDING_CHECKS_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_SPENDING_CHECKS_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "e2e/sim/fault_sim/system/scene.h"

namespace xce::sim {

class SpendingChecks {
 public:
  explicit SpendingChecks(Scene* scene) : scene_(*scene) {}

  // After the reference state has applied the entry, and before LogObserver sees it.
  void applied(const Entry& entry, const state::Applied& applied);
  // Also after LogObserver, for attempts that the same entry has placed.
  void check_stopped_jobs(const state::Applied& applied);

 private:
  struct Account {
    Pool pool;                          // before the entry
    std::map<std::string, Host> hosts;  // likewise
    double spent = 0, host_s = 0;       // in millionths, and seconds
    // The time of hosts that nothing but their boot or idle period explains, and its bound.
    uint64_t unused_ms = 0, permitted_ms = 0;
    uint64_t changed = 0;  // when an administrator last changed the pool or a host
    uint64_t meter_changes = 0;
  };

  bool was_calm(const Account& account, uint64_t duration) const;
  void pass(Account& account, uint64_t ms);
  void check_silent_hosts(const Account& account);
  void accepted(const InstanceChange& change);
  void check_start(Account& account, const InstanceChange& change);
  void check_stop(const Account& account, const InstanceChange& change);
  void check_stopped_job(const Job& job);
  void follow(const Pool& pool, Account& account);
  void check_ledger();

  Scene& scene_;
  std::map<uint64_t, Account> accounts_;  // by the pool's ID
  std::set<const AttemptFacts*> stopped_;
  int64_t steady_ms_ = 0, first_day_ = 0;
  bool is_same_day_ = true;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_SPENDING_CHECKS_H_
