// The tasks of an array as people write them: "0-99%4". PURE.
#ifndef XCE_MODEL_TYPES_ARRAY_SPEC_H_
#define XCE_MODEL_TYPES_ARRAY_SPEC_H_

#include <cstdint>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace xce {

inline constexpr uint32_t kMaxArrayTasks = 100000;  // of one submission

struct ArraySpec {
  std::vector<uint32_t> indices;  // ascending
  uint32_t limit = 0;             // tasks that may run at once; 0: any
};

// "0-9", "1,3,5", "0-9:2", "0-99%4" and mixtures of these. An index may be there twice.
// InvalidArgument says what is wrong and what would be right.
absl::StatusOr<ArraySpec> parse_array_spec(std::string_view text);

}  // namespace xce

#endif  // XCE_MODEL_TYPES_ARRAY_SPEC_H_
