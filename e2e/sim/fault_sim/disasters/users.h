// The requests of the user and the administrator. Each function runs on a thread of a simulated
// process, and waits for the outcome.
#ifndef XCE_E2E_SIM_FAULT_SIM_DISASTERS_USERS_H_
#define XCE_E2E_SIM_FAULT_SIM_DISASTERS_USERS_H_

#include <string>

#include "e2e/sim/fault_sim/disasters/scene.h"

namespace xce::sim::disasters {

// For the acts from kSubmit to kChangeTokens. Returns a description, or "" if nothing was sent.
std::string send_request(Scene& scene, Act act, Random& random);

void set_up_site(Scene& scene);
// The steps of docs/admin/backup.md that follow the start of the restored controller.
void add_controllers(Scene& scene);
void release_restored_jobs(Scene& scene, Random& random);
// Removes every limit and hold, and ends the recurring jobs. It repeats this until the run ends.
void close_site(Scene& scene);
// Returns false if the host still has jobs after a while, and then lifts the drain.
bool drain_until_idle(Scene& scene, const std::string& name);
void remove_host(Scene& scene, const std::string& name);

}  // namespace xce::sim::disasters

#endif  // XCE_E2E_SIM_FAULT_SIM_DISASTERS_USERS_H_
