// Spot and maintenance notices: what happens to the jobs of a host that is about to go away. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_NOTICES_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_NOTICES_H_

#include <string>

#include "controller/state/tables/tables.h"

namespace xce::state {

// Sends a signal to the job's running steps.
void warn_steps(ApplyContext& context, const Job& job, uint32_t signal);

// Drains the host. A job with a warning signal gets that signal and keeps running. Any other job
// that may restart is preempted. A repeated notice changes nothing.
void give_notice(ApplyContext& context, Host& host, const std::string& notice);

// Stops the host's jobs, with their grace periods unless `at_once`. Those that may restart are
// preempted.
void clear_host(ApplyContext& context, const Host& host, const CodedText& reason, bool at_once);

// Whether the warning signal of a notice has killed the script. Its worker reports that as KILLED,
// as for a signal from a user.
bool died_of_warning(ApplyContext& context, const Job& job);

// Makes the failure of a script count as a preemption, if a notice has warned the job and the job
// may restart. Returns whether it did. The script has saved its work, or was killed by the signal.
bool preempt_if_warned(ApplyContext& context, Job& job);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_NOTICES_H_
