// A small cluster's state for fuzz targets, and what must hold of any state.
#ifndef XCE_FUZZ_STATE_CHECK_H_
#define XCE_FUZZ_STATE_CHECK_H_

#include <array>
#include <memory>

#include "common/base/version.h"
#include "controller/state/state.h"
#include "model/types/command.h"

namespace xce::fuzz {

Identity identity(Role role);

// The versions at which an entry is applied: this release's, and the oldest whose log could hold its
// commands. The entry can raise that to any other.
std::array<ClusterVersion, 2> versions_for(const Entry& entry);

// A state with a queue, a host with a running job, a pending array and a scheduler.
std::unique_ptr<state::State> small_state(ClusterVersion version);

// Its invariants hold, and a snapshot of it is equal to it.
void check_state(const state::State& state);

}  // namespace xce::fuzz

#endif  // XCE_FUZZ_STATE_CHECK_H_
