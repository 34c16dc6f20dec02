// One pass over the waiting jobs: which start now, where, and which running jobs make room. PURE;
// the time is passed in. docs/internals/scheduler.md explains the design.
//
// Jobs come in the order of order/ranking.h. Each starts if the schedule lets it
// (claims/schedule.h). Otherwise it preempts if it can, or else may get a promise. A job that waits
// for a limit holds up no other job until it is overdue.
#ifndef XCE_SCHEDULER_POLICY_PASS_PASS_H_
#define XCE_SCHEDULER_POLICY_PASS_PASS_H_

#include <cstdint>
#include <memory>

#include "scheduler/policy/pass/pass_state.h"

namespace xce::sched {

// A pass enters its decisions in the view. Nothing else may change the view until it has ended.
class Pass {
 public:
  // The view must outlive it.
  Pass(View* view, int64_t now_ms, const PassOptions& options);
  ~Pass();

  // Returns the next decisions after some milliseconds at most, or once there are enough for a
  // command or PassOptions::max_refusals is reached.
  Plan step();
  // Ends the pass early. It takes back the evictions that no step has returned.
  void stop();
  bool has_ended() const;

  // Null if no job could start or preempt.
  PassState* state();

 private:
  class Turns;
  std::unique_ptr<Turns> turns_;
};

// A whole pass.
Plan run_pass(View* view, int64_t now_ms, const PassOptions& options = {});

// Whether a usable host has as many free CPUs as some ready job needs.
bool has_free_cpus(const View& view);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_PASS_PASS_H_
