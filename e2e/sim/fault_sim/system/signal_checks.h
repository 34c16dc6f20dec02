// Every acknowledged signal reaches its job's script once, and in order.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_SIGNAL_CHECKS_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_SIGNAL_CHECKS_H_

#include "e2e/sim/fault_sim/system/scene.h"

namespace xce::sim {

// Users send these real-time signals, which XCE itself never does.
inline constexpr int kFirstUserSignal = 35, kLastUserSignal = 64;

// The attempt's script has got this signal.
void check_received_signal(Scene& scene, AttemptFacts& attempt, int number);

// Checks that a script which could have got a signal does not still lack it. `undisturbed`: no fault
// has affected the controllers or the attempt's hosts.
void check_owed_signals(Scene& scene, AttemptFacts& attempt, bool undisturbed);

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_SIGNAL_CHECKS_H_
