// The migration at the entry that raises a cluster's version to 0.8. It clears the stored meanings
// of earlier releases (compat/meanings.h), so that all jobs, reservations and limits behave alike.
// Recorded charges and the history stay as they are. PURE.
//
// An unfinished job that the change itself would harm is protected:
//
//   a singleton array whose tasks ran one at a time   a limit of 1 running task
//   a running job that may outlast its reservation    may do so in this attempt
//   %b or %r as text in a file name                   %%b or %%r
//
// From then on, Job::slurm_rules is set in every job but those attempts. With it, a worker or
// scheduler of 0.7 treats singleton arrays, time limits, reservations and suspensions as 0.8 does.
#ifndef XCE_CONTROLLER_STATE_UPGRADE_0_8_H_
#define XCE_CONTROLLER_STATE_UPGRADE_0_8_H_

#include <string>
#include <vector>

#include "controller/state/tables/tables.h"

namespace xce::state {

// Raises the version of the tables to 0.8. Returns one line for each kind of change, for the log.
std::vector<std::string> upgrade_to_0_8(ApplyContext& context);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_UPGRADE_0_8_H_
