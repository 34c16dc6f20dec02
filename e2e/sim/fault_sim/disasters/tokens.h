// Issues and revokes tokens while the controllers' clocks are wrong. Their dates are in true time.
#ifndef XCE_E2E_SIM_FAULT_SIM_DISASTERS_TOKENS_H_
#define XCE_E2E_SIM_FAULT_SIM_DISASTERS_TOKENS_H_

#include <string>

#include "e2e/sim/fault_sim/disasters/scene.h"

namespace xce::sim::disasters {

// Like send_request().
std::string change_tokens(Scene& scene, Random& random);

// At any time: no revoked token is valid again.
void check_revocations(Scene& scene);
// When the clocks are right again: no token has left the list, and a new one would be accepted.
void check_valid_tokens(Scene& scene);

}  // namespace xce::sim::disasters

#endif  // XCE_E2E_SIM_FAULT_SIM_DISASTERS_TOKENS_H_
