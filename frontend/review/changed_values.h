// The old and new values of a change, in the words of the commands' options. No I/O.
#ifndef XCE_FRONTEND_REVIEW_CHANGED_VALUES_H_
#define XCE_FRONTEND_REVIEW_CHANGED_VALUES_H_

#include <string>
#include <vector>

#include "model/types/command.h"
#include "model/types/host.h"

namespace xce::cli {

struct ChangedSettings {
  std::vector<std::string> lines;  // "queue night: max_time 8h -> 2h"; none for a new record
  Configuration before, after;     // only the records that are new or differ
};
ChangedSettings changed_settings(const Configuration& before, const Configuration& after);

// "host n1: drained no -> yes" for the hosts that are in both lists.
std::vector<std::string> changed_hosts(const std::vector<Host>& before,
                                       const std::vector<Host>& after);

// "time_limit_s 1h -> 2h" for each field that a change of a job can set.
std::vector<std::string> changed_request(const JobSpec& before, const JobSpec& after);

}  // namespace xce::cli

#endif  // XCE_FRONTEND_REVIEW_CHANGED_VALUES_H_
