// For jobs without Job::by_verdict, which run under an older worker or cluster version. Their
// controllers compare the time at which a stop ended or refused a step with that of the script's
// exit, so a command inside such a job pauses before it reports that loss.
#ifndef XCE_FRONTEND_SESSION_STOPS_0_6_H_
#define XCE_FRONTEND_SESSION_STOPS_0_6_H_

#include "frontend/session/session.h"

namespace xce::cli {

// Call when a step was refused because its job is being stopped.
void pause_after_refused_step(Session& session, JobId job);

// The pause for a command that runs tasks.
class LostStepPause {
 public:
  // Call with each record of the step.
  void note(const Job& record);
  // How long to wait for the script's SIGTERM, once the tasks have ended.
  int length_ms(Session& session, const Job& job) const;

 private:
  bool job_interrupted_ = false;  // the controllers stop the step in order to restart its job
  bool job_may_stop_ = false;     // only the job's record says whether it is being stopped
};

}  // namespace xce::cli

#endif  // XCE_FRONTEND_SESSION_STOPS_0_6_H_
