// sacctmgr show event. XCE keeps no history of hosts, so the events are the open ones: the hosts
// that are out of service now. Reads the time zone.
#ifndef XCE_SLURM_COMMANDS_HOST_EVENTS_H_
#define XCE_SLURM_COMMANDS_HOST_EVENTS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "model/types/host.h"
#include "slurm/display/rows.h"
#include "submission/slurm/options.h"

namespace xce::slurm {

// words: those after "event". InvalidArgument: a condition or a column is unknown.
absl::StatusOr<std::string> shown_events(const std::vector<std::string>& words, const Given& given,
                                         const std::vector<Host>& hosts, const Facts& facts);

}  // namespace xce::slurm

#endif  // XCE_SLURM_COMMANDS_HOST_EVENTS_H_
