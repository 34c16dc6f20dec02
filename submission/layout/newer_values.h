// Values that Slurm's options have gained since 22.05, in the terms of the older ones. PURE.
#ifndef XCE_SUBMISSION_LAYOUT_NEWER_VALUES_H_
#define XCE_SUBMISSION_LAYOUT_NEWER_VALUES_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "submission/layout/request.h"

namespace xce::layout {

// What --tres-bind says about GPUs: "closest" of "gres/gpu:closest+gres/nic:none". Text that names
// no resource is returned as it is. InvalidArgument: it binds another resource.
absl::StatusOr<std::string> gpu_part_of_binding(absl::string_view text);

// A GPU binding as xce_step of every release reads it: "map_gpu:1,0" for "Map:1,0".
std::string older_gpu_binding(absl::string_view text);

// Reads --nodes=1,2,4 or --nodes=2-16:2. Sizes with gaps become the smallest one, because the
// scheduler knows only ranges. False: the text is invalid.
bool read_node_sizes(absl::string_view text, Request* request);

}  // namespace xce::layout

#endif  // XCE_SUBMISSION_LAYOUT_NEWER_VALUES_H_
