#include "libxce/client/check_budget.h"

#include "libxce/client/context.h"
#include "libxce/client/operations.h"

namespace xce::client {

CheckBudget::CheckBudget(xcecli_ctx_t ctx, int budget_ms)
    : ctx_(ctx),
      is_limited_(budget_ms != 0),
      usual_deadline_ms_(ctx->thread_deadline_ms()),
      last_error_(*last_error()),
      last_failure_(last_error_.status < 0 ? last_failure(last_error_.status) : CodedText()),
      end_(std::chrono::steady_clock::now() + std::chrono::milliseconds(budget_ms)) {}

CheckBudget::~CheckBudget() {
  xcecli_set_deadline(ctx_, usual_deadline_ms_);
  *last_error() = last_error_;
  set_last_failure(last_failure_);
}

std::chrono::milliseconds CheckBudget::left() const {
  return std::chrono::duration_cast<std::chrono::milliseconds>(end_ -
                                                               std::chrono::steady_clock::now());
}

bool CheckBudget::allows_read() {
  if (!is_limited_) return true;
  const int left_ms = static_cast<int>(left().count());
  if (left_ms <= 0) return false;
  const bool is_shorter = usual_deadline_ms_ <= 0 || left_ms < usual_deadline_ms_;
  xcecli_set_deadline(ctx_, is_shorter ? left_ms : usual_deadline_ms_);
  return true;
}

}  // namespace xce::client
