// The worker's link to the controllers, which recognizes that they have dismissed the host of a
// pool. Threads: as ContextLink.
#ifndef XCE_WORKER_POOL_LINK_H_
#define XCE_WORKER_POOL_LINK_H_

#include <xce/errnox.h>

#include <cerrno>
#include <functional>
#include <utility>
#include <variant>

#include "libxce/client/context_link.h"
#include "model/codes/pools.h"
#include "model/codes/restores.h"
#include "worker/agent/cluster_guard.h"
#include "worker/exit_status.h"

namespace xce::worker {

class PoolLink : public client::ContextLink {
 public:
  using ContextLink::ContextLink;

  // Gets kExitInstanceEnded or kExitCredentialUsed, and the refusal, on the thread of the call.
  using DismissalHandler = std::function<void(int, const CodedText&)>;
  // Set it before the first call.
  void set_dismissal_handler(DismissalHandler handler) { on_dismissal_ = std::move(handler); }

  int write(const Op& op, Result* out) override {
    const int status = ContextLink::write(op, out);
    const Join* const join = std::get_if<Join>(&op);
    // Only the host's own cluster can dismiss it.
    return join != nullptr && join->seen_index != kKeepsOut ? check_dismissal(status) : status;
  }

 private:
  // With a handler, a dismissal becomes -ECANCELED, which ends the reflector. Without one it becomes
  // -E_XCE_PERM, after which the reflector retries slowly and logs sparingly. The refusal of outdated
  // controllers becomes -ESTALE.
  int check_dismissal(int status) {
    if (status >= 0) return status;
    const CodedText why = client::last_failure(status);
    if (why.is(code::kWorkerKnowsNewerState)) return -ESTALE;
    const bool is_used = why.is(code::kHostCredentialUsed);
    if (!is_used && !why.is(code::kHostCredentialObsolete) && !why.is(code::kPoolHostIsStopping))
      return status;
    if (!on_dismissal_) return -E_XCE_PERM;
    on_dismissal_(is_used ? kExitCredentialUsed : kExitInstanceEnded, why);
    return -ECANCELED;
  }

  DismissalHandler on_dismissal_;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_POOL_LINK_H_
