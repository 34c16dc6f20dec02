// Pushes that wait for a later turn of the I/O thread. Copying one large batch to a hundred
// subscribers takes tens of milliseconds, and sending a step to 10,000 workers takes hundreds. Other
// clients' requests must not wait for that. PURE.
#ifndef XCE_CONTROLLER_CLIENT_PORT_PUSH_BACKLOG_H_
#define XCE_CONTROLLER_CLIENT_PORT_PUSH_BACKLOG_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "controller/push/batch.h"

namespace xce::service {

struct WaitingPush {
  std::shared_ptr<const std::string> bytes;  // null: `batch` is encoded when it is sent
  int64_t estimated_bytes = 0;               // that the hub has added to the connection's flow
  std::shared_ptr<const push::Batch> batch = nullptr;

  size_t size() const { return bytes ? bytes->size() : static_cast<size_t>(estimated_bytes); }
};

class PushBacklog {
 public:
  static constexpr size_t kBytesPerTurn = size_t{1} << 20;
  static constexpr size_t kConnectionsPerTurn = 16;

  bool empty() const { return pushes_.empty(); }
  void add(push::ConnId conn, WaitingPush push) {
    const auto [waiting, first] = pushes_.try_emplace(conn);
    waiting->second.push_back(std::move(push));
    if (first) order_.push_back(conn);
  }
  // A connection's pushes, in order. They must be sent before anything else that it gets.
  std::vector<WaitingPush> take(push::ConnId conn) {
    auto waiting = pushes_.extract(conn);
    return waiting.empty() ? std::vector<WaitingPush>() : std::move(waiting.mapped());
  }
  // The connections whose pushes are due in this turn: the longest waiting, and at least one.
  std::vector<push::ConnId> next_turn() {
    std::vector<push::ConnId> due;
    size_t bytes = 0;
    for (; bytes < kBytesPerTurn && due.size() < kConnectionsPerTurn && !order_.empty();
         order_.pop_front()) {
      const auto waiting = pushes_.find(order_.front());
      if (waiting == pushes_.end()) continue;
      due.push_back(waiting->first);
      for (const WaitingPush& push : waiting->second) bytes += push.size();
    }
    return due;
  }

 private:
  std::unordered_map<push::ConnId, std::vector<WaitingPush>> pushes_;
  std::deque<push::ConnId> order_;  // may still list connections whose pushes were taken
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_CLIENT_PORT_PUSH_BACKLOG_H_
