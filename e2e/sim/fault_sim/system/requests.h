// The requests of simulated users. Each function runs on a thread of a simulated process, waits for
// the outcome, and returns a line that describes the request and its outcome.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_REQUESTS_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_REQUESTS_H_

#include <cstdint>
#include <string>

#include "e2e/sim/fault_sim/system/scene.h"

namespace xce::sim {

struct Caller {
  Scene& scene;
  UserClient& client;
  Random& random;
  JobId job = 0;  // that the request is about; 0: there is none yet

  bool is_admin() const { return client.who().user == kAdministrator; }
  // If so, the checks of the log decide whether the caller was allowed to do something.
  bool may_have_role() const { return is_admin() || scene.setup.has_roles; }
  // Sends a write. Returns its status, or the number of jobs that it changed.
  int write(const Op& op, Result* result = nullptr);
};

// For any kind of the groups kJobRequest, kAdminRequest and kAccessRequest.
std::string send_request(Caller& caller, EventKind kind, Sender sender);

// The parts of send_request().
std::string send_read(Caller& caller);
std::string send_admin_request(Caller& caller, EventKind kind);
std::string send_pool_request(Caller& caller, EventKind kind);
std::string send_access_request(Caller& caller, EventKind kind);
std::string send_service_request(Caller& caller);
std::string with_outcome(const std::string& request, int status);
// Like Caller::write(), but sends the request with an operation key, and repeats it if it succeeds.
int control_twice(Caller& caller, const JobControl& control);
// Like Caller::write(), but with a precondition. A requeue covers downstream jobs. Adds to `details`.
int control_after_dry_run(Caller& caller, JobControl control, std::string* details);

// As the administrator: creates the queues, accounts and licenses that jobs refer to.
void set_up_site(Caller& caller);
// As the administrator: creates the accounts for coordinators, and grants the first roles.
void set_up_roles(Caller& caller);
// As the administrator: removes every limit and order that keeps a job from ending.
void lift_restrictions(Caller& caller);
// As the administrator: gives each pool of the plan its hosts and its maximum, if it lacks them.
void define_pools(Caller& caller);

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_REQUESTS_H_
