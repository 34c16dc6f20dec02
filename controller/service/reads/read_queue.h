// Holds linearizable reads until a barrier confirms that this node is still the primary. The reads
// of one turn of the event loop share one barrier. Thread: the consensus thread.
#ifndef XCE_CONTROLLER_SERVICE_READS_READ_QUEUE_H_
#define XCE_CONTROLLER_SERVICE_READS_READ_QUEUE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "controller/consensus/replica.h"
#include "controller/service/admin/local_node.h"
#include "controller/service/replies.h"
#include "controller/service/request.h"

namespace xce::service {

class ReadQueue {
 public:
  // Receives each read that has passed its barrier. The others are refused.
  using OnReady = std::function<void(Request)>;

  ReadQueue(consensus::Replica* replica, const LocalNode* node, Replies* replies, OnReady on_ready)
      : replica_(replica), node_(node), replies_(replies), on_ready_(std::move(on_ready)) {}

  void add(Request request) { queued_.push_back(std::move(request)); }
  // Adds the hello of a joined worker. A barrier costs a message to each standby, so in a large
  // cluster these wait briefly to share one.
  void add_renewal(Request hello) { renewals_.push_back(std::move(hello)); }
  // Requests one barrier for the queued reads. spread_ms: see reconnect_spread_ms().
  void start_barrier(uint64_t now_us, uint32_t spread_ms);
  // Refuses the reads whose barrier has not been requested yet.
  void refuse_queued() { finish(std::exchange(queued_, {}), false); }

  // The number of reads that wait, not counting renewals that are held back.
  size_t size() const { return queued_.size() + in_flight_; }
  bool idle() const { return size() == 0 && renewals_.empty(); }

 private:
  void finish(std::vector<Request> reads, bool leader);

  consensus::Replica* const replica_;
  const LocalNode* const node_;
  Replies* const replies_;
  const OnReady on_ready_;
  std::vector<Request> queued_;
  std::vector<Request> renewals_;
  uint64_t renewed_us_ = 0;  // when renewals were last released
  size_t in_flight_ = 0;     // reads whose barrier has been requested
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_READS_READ_QUEUE_H_
