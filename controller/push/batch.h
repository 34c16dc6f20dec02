// What is pushed to a connection: values that the hub makes and the client I/O thread encodes. PURE
// but for Flow's atomics.
#ifndef XCE_CONTROLLER_PUSH_BATCH_H_
#define XCE_CONTROLLER_PUSH_BATCH_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "model/types/push.h"

namespace xce::push {

using ConnId = uint64_t;  // of a client connection; never used again within a process

using xce::Gap, xce::OutputQuery, xce::SchedAdmin, xce::Wakeup;

using EventPtr = std::shared_ptr<const Event>;
using Item = std::variant<EventPtr, Gap, Wakeup, OutputQuery, SchedAdmin>;

// One Push message. Shared by all consumers that get the same, so that it is encoded once.
struct Batch {
  Index revision = 0;  // every event up to here that concerns the consumer has been sent with this
                       // batch or before
  bool full = false;   // jobs with script, arguments and environment (for workers)
  std::vector<Item> items;
  int64_t estimated_bytes = 0;
};

struct Delivery {
  std::shared_ptr<const Batch> batch;
  std::vector<ConnId> to;
};

// How much is under way: to one connection, or from the consensus thread to the I/O thread. Shared by
// both threads. The consensus thread makes no more while there is too much, so that a slow reader
// leaves its events in the hub's ring, and its requests in the queue.
struct Flow {
  std::atomic<int64_t> bytes{0};     // handed to the I/O thread and not yet taken, or not yet sent
  std::atomic<bool> blocked{false};  // the consensus thread waits to be woken

  // Consensus thread: whether there is too much. Then it will be woken.
  bool full(int64_t most) {
    if (bytes.load() < most) return false;
    blocked.store(true);
    if (bytes.load() >= most) return true;
    blocked.store(false);  // it drained in between
    return false;
  }
  // I/O thread: so much has left. True: few bytes are there now, and the consensus thread waits.
  bool drained(int64_t left, int64_t low_water) {
    return (bytes -= left) < low_water && blocked.exchange(false);
  }
};

}  // namespace xce::push

#endif  // XCE_CONTROLLER_PUSH_BATCH_H_
