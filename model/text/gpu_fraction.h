// A fraction of a GPU as text. PURE.
#ifndef XCE_MODEL_TEXT_GPU_FRACTION_H_
#define XCE_MODEL_TEXT_GPU_FRACTION_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "model/types/allocation.h"

namespace xce::cli {

// Reads "gpu:0.25" or "gpu:h100:0.25". Returns nothing if the text is not a request for GPUs that
// ends in a decimal number, and InvalidArgument if that number is not a valid fraction.
absl::StatusOr<std::optional<Gres>> parse_gpu_fraction(const std::string& text);

}  // namespace xce::cli

#endif  // XCE_MODEL_TEXT_GPU_FRACTION_H_
