// Finds room in which a job can start now. PURE.
#ifndef XCE_SCHEDULER_POLICY_PASS_FREE_ROOM_H_
#define XCE_SCHEDULER_POLICY_PASS_FREE_ROOM_H_

#include <cstdint>
#include <set>

#include "scheduler/policy/pass/pass_state.h"

namespace xce::sched {

class FreeRoom {
 public:
  struct Found {
    Fit fit;
    const ClassKey* lowered = nullptr;  // the job's class with a lower time limit, if it needs one
  };

  // `state` must outlive it.
  explicit FreeRoom(PassState* state) : state_(*state) {}

  // The job must be within its limits.
  Found find(const Candidate& job, const Where& where);
  // A job waits for this reservation to begin. Its users then avoid its hosts, if they can.
  void avoid(const HostReservation* reservation) { awaited_.insert(reservation); }

 private:
  Fit on_joined_hosts(const Candidate& job, const Where& where);
  Fit beside_reservations(const Candidate& job, const Where& where);

  PassState& state_;
  std::set<const HostReservation*> awaited_;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_PASS_FREE_ROOM_H_
