// Slurm's --kv attaches a JSON object to a job. XCE keeps its values as tags. PURE.
#ifndef XCE_SUBMISSION_SLURM_KV_TAGS_H_
#define XCE_SUBMISSION_SLURM_KV_TAGS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace xce::slurm {

// {"a": {"b": 1}, "c": ["x"]} gives a.b=1 and c.0=x. An empty text gives no tags.
// InvalidArgument if it is not an object, or exceeds the bounds of tags.
absl::StatusOr<std::vector<std::string>> tags_of_kv(const std::string& json);

}  // namespace xce::slurm

#endif  // XCE_SUBMISSION_SLURM_KV_TAGS_H_
