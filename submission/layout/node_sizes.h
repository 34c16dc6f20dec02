// The lists of sizes that --nodes accepts. PURE.
#ifndef XCE_SUBMISSION_LAYOUT_NODE_SIZES_H_
#define XCE_SUBMISSION_LAYOUT_NODE_SIZES_H_

#include "absl/strings/string_view.h"
#include "submission/layout/request.h"

namespace xce::layout {

// Reads --nodes=1,2,4 or --nodes=2-16:2. Sizes with gaps become the smallest one, because the
// scheduler knows only ranges. False: the text is invalid.
bool read_node_sizes(absl::string_view text, Request* request);

}  // namespace xce::layout

#endif  // XCE_SUBMISSION_LAYOUT_NODE_SIZES_H_
