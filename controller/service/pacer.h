// Decides when the service may run. While a long entry is paused (consensus/applier.h), the state
// is half changed, so requests, turns and ticks wait here. Only pings and repeated hellos are
// answered, so that clients can tell a busy primary from a dead one. A burst of requests, such as a
// report from every host, is handed over in several turns. Thread: the consensus thread.
#ifndef XCE_CONTROLLER_SERVICE_PACER_H_
#define XCE_CONTROLLER_SERVICE_PACER_H_

#include <cstddef>
#include <deque>
#include <vector>

#include "controller/consensus/replica.h"
#include "controller/service/request.h"
#include "controller/service/service.h"

namespace xce::service {

inline constexpr size_t kMaxInboundPerTurn = 1000;

class Pacer {
 public:
  // Both must outlive it.
  Pacer(Service* service, const consensus::Replica* replica)
      : service_(service), replica_(replica) {}

  // As those of the Service. The replica keeps the loop turning until its entry is applied.
  void take(std::vector<Inbound> batch);
  bool turn();
  void tick();

 private:
  std::vector<Inbound> next_batch();
  void answer_liveness_checks();

  Service* const service_;
  const consensus::Replica* const replica_;
  std::deque<std::vector<Inbound>> held_;
  size_t passed_ = 0;    // of held_.front()
  size_t unsifted_ = 0;  // the last batches of held_, which may contain liveness checks
  bool is_tick_due_ = false;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_PACER_H_
