// xcecli_checkpoint: the checkpoint and progress actions for the job that the caller runs in.
#include <xce/convenience.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <string_view>
#include <system_error>

#include "absl/strings/numbers.h"
#include "libxce/client/operations.h"
#include "libxce/client/ops.h"
#include "model/codes/client.h"

int xcecli_checkpoint(xcecli_ctx_t ctx, const char* path) {
  using xce::client::or_empty;
  using xce::client::refuse;
  if (ctx == nullptr) return -EINVAL;
  xce::JobControl control;
  xce::JobId id = 0;
  if (!absl::SimpleAtoi(or_empty(std::getenv("XCE_JOB_ID")), &id) ||
      !absl::SimpleAtoi(or_empty(std::getenv("XCE_ATTEMPT")), &control.attempt))
    return refuse(-EINVAL, xce::code::kNotInsideJob());
  control.ids = {id};
  control.action = path == nullptr ? xce::JobAction::kProgress : xce::JobAction::kCheckpoint;
  if (path != nullptr) {
    if (*path == '\0') return refuse(-EINVAL, xce::code::kEmptyCheckpointArgument());
    std::error_code error;
    const bool is_url = std::string_view(path).find("://") != std::string_view::npos;
    control.checkpoint = is_url ? path : std::filesystem::absolute(path, error).string();
    if (error) return refuse(-error.value(), xce::code::kNoCurrentDirectory());
  }
  const int rc = xce::client::write(ctx, control);
  return rc < 0 ? rc : 0;
}
