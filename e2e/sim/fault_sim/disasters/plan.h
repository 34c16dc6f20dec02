// What a seed decides before a disaster run begins: the cluster, and the times of its events.
#ifndef XCE_E2E_SIM_FAULT_SIM_DISASTERS_PLAN_H_
#define XCE_E2E_SIM_FAULT_SIM_DISASTERS_PLAN_H_

#include <cstdint>
#include <string>
#include <vector>

#include "e2e/sim/fault_sim/random.h"
#include "e2e/sim/fault_sim/world.h"

namespace xce::sim::disasters {

enum class Act {
  // Requests (users.h).
  kSubmit,
  kSignal,
  kKill,
  kRequeue,
  kChangeSetting,
  kRaiseTimeLimit,
  kChangeTokens,
  kBackUp,
  // Faults (director.h).
  kRestore,
  kEmptyDisks,
  kStepClock,
  kMoveDataDirectory,
  kChangeResources,
  kRestartDaemon,
  kLoseTwoDisks,
  kRenameHost,
  kCutOffHost,  // for kCutOffTime
};

// Long enough for the host's jobs to be given up, and to complete on other hosts.
inline constexpr uint64_t kCutOffTime = 60 * kSecond;

struct PlannedAct {
  uint64_t time = 0;
  Act act = Act::kSubmit;
  uint64_t seed = 0;  // of its details
};

struct Plan {
  int controllers = 1, schedulers = 1, hosts = 2;
  uint32_t cpus = 2, lease_ms = 0;
  bool site_programs = false;  // the hosts have a prolog and an epilog
  bool checks_history = false;
  // What the jobs use.
  bool gpus = false, calendars = false, dependencies = false, all_requeue = false;
  std::vector<PlannedAct> acts;  // in the order of their times

  std::string describe() const;
};

Plan make_plan(Random random);

}  // namespace xce::sim::disasters

#endif  // XCE_E2E_SIM_FAULT_SIM_DISASTERS_PLAN_H_
