// The environment of the site's prolog and epilog. They may run as root, so it has no variable of
// the job's own environment, and users' text appears only in the values of fixed names.
#ifndef XCE_WORKER_AGENT_SITE_VARIABLES_H_
#define XCE_WORKER_AGENT_SITE_VARIABLES_H_

#include <optional>
#include <string>
#include <vector>

#include "worker/lifecycle/job_records.h"
#include "worker/lifecycle/site_programs.h"

namespace xce::worker {

// `spec` is the job's, or a step's if the controllers have not described the job.
std::vector<std::string> prolog_environment(const ShepherdSpec& spec);
std::vector<std::string> epilog_environment(const ShepherdSpec& spec,
                                            const std::optional<SiteResult>& result);

}  // namespace xce::worker

#endif  // XCE_WORKER_AGENT_SITE_VARIABLES_H_
