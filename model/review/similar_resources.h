// Generic resources that a job has probably misspelled. PURE.
#ifndef XCE_MODEL_REVIEW_SIMILAR_RESOURCES_H_
#define XCE_MODEL_REVIEW_SIMILAR_RESOURCES_H_

#include <string>
#include <vector>

#include "model/types/host.h"
#include "model/types/job.h"

namespace xce::cli {

// For each resource of the job that no host has, a line with the similar ones that hosts do have.
std::vector<std::string> similar_resources(const JobSpec& spec, const std::vector<Host>& hosts);

}  // namespace xce::cli

#endif  // XCE_MODEL_REVIEW_SIMILAR_RESOURCES_H_
