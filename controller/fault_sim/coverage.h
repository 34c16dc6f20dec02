// What simulated clients have sent, so that a test can compare it with the schema. Hostile requests
// do not count.
#ifndef XCE_CONTROLLER_FAULT_SIM_COVERAGE_H_
#define XCE_CONTROLLER_FAULT_SIM_COVERAGE_H_

#include <set>
#include <string>
#include <utility>

namespace xce::sim {

enum class Sender { kOwner, kOtherUser, kAdministrator, kJob, kSignalHandler, kCount };

struct Coverage {
  // The numbers of the schema's Op, JobAction, QueueAction, HostAction and ReservationAction.
  std::set<int> operations, job_actions, queue_actions, host_actions, reservation_actions;
  std::set<std::pair<std::string, Sender>> requests;  // by the names in system/plan.h

  void add(const Coverage& other) {
    for (const auto set : {&Coverage::operations, &Coverage::job_actions, &Coverage::queue_actions,
                           &Coverage::host_actions, &Coverage::reservation_actions})
      (this->*set).insert((other.*set).begin(), (other.*set).end());
    requests.insert(other.requests.begin(), other.requests.end());
  }
};

}  // namespace xce::sim

#endif  // XCE_CONTROLLER_FAULT_SIM_COVERAGE_H_
