// Text files as people save them.
#ifndef XCE_MODEL_TEXT_PLAIN_TEXT_H_
#define XCE_MODEL_TEXT_PLAIN_TEXT_H_

#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace xce::cli {

inline constexpr char kUtf8Mark[] = "\xef\xbb\xbf";

// The text without byte order marks, and with \n as the only line end. InvalidArgument unless it is
// UTF-8; the message begins with `name`.
absl::StatusOr<std::string> plain_text(const std::string& name, std::string_view bytes);

}  // namespace xce::cli

#endif  // XCE_MODEL_TEXT_PLAIN_TEXT_H_
