// Demands a primary and a committed write from a bare majority of the controllers, while the others
// stay down. A restart of every machine would hide a majority that cannot elect a primary alone.
#ifndef XCE_E2E_SIM_FAULT_SIM_BARE_MAJORITIES_H_
#define XCE_E2E_SIM_FAULT_SIM_BARE_MAJORITIES_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <vector>

#include "e2e/sim/fault_sim/admin.h"
#include "e2e/sim/fault_sim/machine.h"
#include "e2e/sim/fault_sim/user.h"

namespace xce::sim {

// Each check needs a stopped `writer`, and finally starts all machines again.
class BareMajorities {
 public:
  BareMajorities(World* world, Network* network,
                 const std::vector<std::unique_ptr<Machine>>* machines, Admin* admin, User* writer);

  // One majority, in the state that the random faults have left.
  void check_one();
  // Every majority, each after the loss of a primary with the longest log and some failed elections.
  void check_each_after_failed_elections();
  // One majority, after the primary has sent a step of this change to only some of the others.
  void check_one_during(consensus::MemberChange::Action action);
  // How many majorities have elected a primary and committed a write.
  uint64_t checked() const { return checked_; }

 private:
  using Ids = std::set<HostId>;

  // The smallest sets that are a majority of every list of voters that may be in force.
  std::vector<Ids> majorities() const;
  void demand_progress(const Ids& survivors);
  void lose_primary_with_longest_log();
  void spoil_election();
  Machine* settled_primary();
  Machine* primary() const;
  uint64_t highest_term() const;
  // Checks `done` every `step`. Returns false after `limit`, or if something is wrong.
  bool wait_for(uint64_t limit, uint64_t step, const std::function<bool()>& done);

  World* const world_;
  Network* const network_;
  const std::vector<std::unique_ptr<Machine>>& machines_;
  Admin* const admin_;
  User* const writer_;
  Random random_;
  uint64_t checked_ = 0;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_BARE_MAJORITIES_H_
