// A host's connection to the command that started the step. It is made anew when it breaks, and
// given up only when that command is certainly gone. For a poll loop of one thread.
#ifndef XCE_WORKER_STEP_UPLINK_H_
#define XCE_WORKER_STEP_UPLINK_H_

#include <sys/socket.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "model/stream/link.h"
#include "model/stream/messages.h"
#include "model/stream/socket.h"
#include "model/stream/turn.h"
#include "worker/step/link_listener.h"

namespace xce::worker {

class Uplink {
 public:
  static constexpr int64_t kForever = INT64_MAX;

  // place: of this host among the step's `hosts`. patience_ms: see gone().
  Uplink(const stream::Meeting& meeting, uint32_t place, size_t hosts, int64_t patience_ms);

  stream::Link& link() { return link_; }
  // Dials when it is time to, and has `turn` wait for the connection. What arrives is appended to
  // `messages`, which must outlive the turn.
  void join(stream::Turn* turn, std::vector<std::string>* messages);
  // Nothing is left to be sent, or there is no connection.
  bool idle() const { return !begun_ || !(socket_->has_output() || link_.has_output()); }
  // The command does not come back: its address has refused for 5 s, it was not reached within the
  // first minute, or its machine has been silent for patience_ms since. One outside the cluster
  // is gone after stream::kOutsidePatienceMs without a connection, or 5 s after its xce_tunnel has
  // reported its exit by ending the connection with bytes that are not TLS.
  bool gone(int64_t now_ms) const;
  // Keeps the connection open until this process exits, even after this object is destroyed.
  void close_at_exit();

 private:
  void dial();
  void dial_if_due(stream::Turn* turn);
  void begin();
  void move(std::vector<std::string>* messages);
  void lost(int error);

  const std::shared_ptr<const net::TlsContext> context_;
  const uint32_t place_;
  const int64_t patience_ms_;
  std::vector<sockaddr_storage> addresses_;
  size_t next_ = 0;   // of addresses_
  bool met_ = false;  // the command was reached there before: no other address is tried
  std::unique_ptr<stream::Socket> socket_;
  bool begun_ = false;  // the socket carries the link
  int64_t dial_at_ms_ = 0, dialed_ms_ = 0;
  int64_t away_since_ms_;
  int64_t refused_since_ms_ = INT64_MAX;  // by all that was dialed; INT64_MAX: not now
  stream::Link link_;
  std::optional<LinkListener> listener_;  // instead of dialing
};

}  // namespace xce::worker

#endif  // XCE_WORKER_STEP_UPLINK_H_
