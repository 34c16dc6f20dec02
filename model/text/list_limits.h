// Limits on the lists in a submission's options. The parsers refuse a longer list before they build
// it; a request could not carry it anyway (model/wire/by_fields.h). PURE.
#ifndef XCE_MODEL_TEXT_LIST_LIMITS_H_
#define XCE_MODEL_TEXT_LIST_LIMITS_H_

#include <cstddef>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "model/text/parse.h"

namespace xce::cli {

inline constexpr size_t kMaxJobDependencies = 100'000;
inline constexpr size_t kMaxResourceKinds = 1024;  // the controllers allow fewer

// Adds the jobs that `job` names to `count`. OutOfRange: they are too many.
inline absl::Status count_dependencies(const JobRef& job, size_t* count) {
  *count += job.indices ? job.indices->size() : 1;
  if (*count <= kMaxJobDependencies) return absl::OkStatus();
  return absl::OutOfRangeError(
      absl::StrCat("too many dependencies: the limit is ", kMaxJobDependencies, " jobs or tasks"));
}

inline absl::Status check_resource_kinds(size_t count) {
  if (count <= kMaxResourceKinds) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("a list of resources or licenses has more than ", kMaxResourceKinds, " items"));
}

}  // namespace xce::cli

#endif  // XCE_MODEL_TEXT_LIST_LIMITS_H_
