// When a worker runs its reboot program. PURE, and for one thread.
//
// Only the answer to a join is an order, because the controllers have just seen this boot's ID.
// A push may be old, so it only makes the worker join again. So does an order that came while the
// host was busy.
#ifndef XCE_WORKER_LIFECYCLE_REBOOT_ORDERS_H_
#define XCE_WORKER_LIFECYCLE_REBOOT_ORDERS_H_

#include <string>

#include "model/types/command.h"

namespace xce::worker {

class RebootProgram {
 public:
  virtual ~RebootProgram() = default;
  // Whether nothing of a job is left on the host.
  virtual bool host_is_idle() = 0;
  // Starts the program, and does not wait for it.
  virtual void start(Index order) = 0;
  // How the last start has failed; empty while it runs, and after a success.
  virtual std::string failure() = 0;
};

class RebootOrders {
 public:
  // `program` is null if the host has none.
  explicit RebootOrders(RebootProgram* program) : program_(program) {}

  // Whether to join again. `hint`: a push has announced an order, or pushes were lost.
  bool wants_join(bool hint) {
    if (program_ == nullptr) return false;
    if (order_ == 0) return hint;
    return hint || (order_ == started_ ? !program_->failure().empty() : program_->host_is_idle());
  }

  void describe(Join* join) {
    if (program_ == nullptr) return;
    join->host.can_reboot = !join->host.boot_id.empty();
    join->reboot_error = program_->failure();
    if (!join->reboot_error.empty()) join->failed_reboot = started_;
  }

  // `order` is 0 if the answer has none.
  void joined(Index order) {
    order_ = order;
    if (program_ == nullptr || order == 0 || order == started_ || !program_->host_is_idle()) return;
    started_ = order;
    program_->start(order);
  }

 private:
  RebootProgram* const program_;
  Index order_ = 0, started_ = 0;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_LIFECYCLE_REBOOT_ORDERS_H_
