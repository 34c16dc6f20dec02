#include "libxce/client/crowding.h"

#include "libxce/client/context.h"

namespace xce::client {

bool is_crowded(xcecli_ctx_t ctx) { return poll_pause_ms(ctx) != 0; }

uint32_t poll_pause_ms(xcecli_ctx_t ctx) { return ctx->poll_ms(); }

void hang_up(xcecli_ctx_t ctx) {
  Operation operation;
  operation.category = Category::kHangUp;
  xce_error_t ignored;
  ctx->Context::run(&operation, {}, &ignored);
}

}  // namespace xce::client
