// What a command that runs tasks does when XCE stops them: rules 3 and 4 of the verdict protocol
// (e2e/sim/verdict/README.md).
#ifndef XCE_FRONTEND_LAUNCH_TASK_STOPS_H_
#define XCE_FRONTEND_LAUNCH_TASK_STOPS_H_

#include <optional>
#include <string>

#include "frontend/launch/task_terminal.h"
#include "frontend/session/own_script.h"

namespace xce::cli {

// The mark that a host's final record implies, if that record has arrived.
stream::StopKind mark_from_record(const std::optional<Job>& record);

// Whether a final record means that xce_step gave up its link, given that it has not reported all
// ends. It exits in no other case, but it can be killed, as for lack of memory.
bool has_lost_link(const Job& record);

class TaskStops {
 public:
  // `owns_job`: this command has made the allocation, and ends it with its own exit code.
  TaskStops(const Job& job, bool owns_job);

  // Whether this command runs inside the job's script.
  bool is_in_script() const { return script_.has_value(); }
  // Whether the command must await the step's final records without a timeout: the shepherd is on
  // another host or has no script, so the controllers must stop it.
  bool relies_on_controllers() const { return relies_on_controllers_; }
  bool got_sigterm() const { return got_sigterm_; }

  // `taken` is from TaskSignals::take().
  void note_signal(int taken);
  // A task has ended with this mark.
  void note_mark(stream::StopKind kind, const std::string& host);
  // Only a host's record says that its tasks have ended. `was_linked`: xce_step had connected.
  void note_missing_ends(const Job& record, bool was_linked, const std::string& host);

  // Waits until the script may see the effects of the stops that were noted so far.
  void await_script(Session& session);

  // To be called before the command reports that its step was refused.
  void note_refusal(Session& session);

  // Waits until the script may learn of the step's end. Returns the command's exit code, given
  // that of the tasks.
  int finish(Session& session, TaskSignals* signals, int tasks_code);

 private:
  // Without `signals`, it gives up if no controller answers.
  void await_stop_of_allocation(Session& session, TaskSignals* signals);

  const Job job_;
  const bool is_in_allocation_;  // of salloc or xce alloc, whose command stands for the script
  std::optional<OwnScript> script_;
  bool got_sigterm_ = false, got_stop_ = false;  // the latter from a shepherd
  bool is_marked_ = false, is_cut_short_ = false;
  bool owes_verdict_ = false, relies_on_controllers_ = false;
};

}  // namespace xce::cli

#endif  // XCE_FRONTEND_LAUNCH_TASK_STOPS_H_
