// Limits the time of the reads with which a change is checked. One thread.
#ifndef XCE_LIBXCE_CLIENT_CHECK_BUDGET_H_
#define XCE_LIBXCE_CLIENT_CHECK_BUDGET_H_

#include <chrono>

#include "model/types/coded_text.h"
#include "xce/client.h"

namespace xce::client {

// Its destructor restores the thread's deadline and last error, so the checks leave no trace.
class CheckBudget {
 public:
  // 0: each read has the thread's usual deadline.
  CheckBudget(xcecli_ctx_t ctx, int budget_ms);
  ~CheckBudget();
  CheckBudget(const CheckBudget&) = delete;
  CheckBudget& operator=(const CheckBudget&) = delete;

  std::chrono::milliseconds left() const;
  // Gives the next call the remaining time. False: there is none, so skip the call.
  bool allows_read();

 private:
  xcecli_ctx_t ctx_;
  const bool is_limited_;
  const int usual_deadline_ms_;
  const xce_error_t last_error_;
  const CodedText last_failure_;
  const std::chrono::steady_clock::time_point end_;
};

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_CHECK_BUDGET_H_
