// A fault in one controller's state: it remembers a removed host that never existed. No request
// depends on that, so all guarantees still hold while the controllers find and repair it.
#ifndef XCE_E2E_SIM_FAULT_SIM_CORRUPTION_H_
#define XCE_E2E_SIM_FAULT_SIM_CORRUPTION_H_

#include <memory>

#include "controller/state/state.h"

namespace xce::sim {

bool is_corrupt(const state::State& state);
// The same state, with or without the fault.
std::unique_ptr<state::State> copy_of(const state::State& state, bool corrupt);

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_CORRUPTION_H_
