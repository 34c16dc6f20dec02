// sacctmgr show event: the times in which hosts were out of service. Reads the time zone.
#ifndef XCE_SLURM_COMMANDS_HOST_EVENTS_H_
#define XCE_SLURM_COMMANDS_HOST_EVENTS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "frontend/session/session.h"
#include "slurm/display/rows.h"
#include "submission/slurm/options.h"

namespace xce::slurm {

// words: those after "event". InvalidArgument: a condition or a column is unknown.
absl::StatusOr<std::string> shown_events(cli::Session& session,
                                         const std::vector<std::string>& words, const Given& given,
                                         const Facts& facts);

}  // namespace xce::slurm

#endif  // XCE_SLURM_COMMANDS_HOST_EVENTS_H_
