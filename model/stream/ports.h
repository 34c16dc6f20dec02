// TCP connections that travel over a Link, and so outlive its connections: `xce run --port`. The
// command accepts them, and xce_step connects each to a port of its host. A connection has a window
// of its own, so one that is not read holds up no other. For a poll loop of one thread.
#ifndef XCE_MODEL_STREAM_PORTS_H_
#define XCE_MODEL_STREAM_PORTS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "common/base/unique_fd.h"
#include "model/stream/link.h"
#include "model/stream/messages.h"
#include "model/stream/turn.h"

namespace xce::stream {

class ForwardedPorts {
 public:
  static constexpr size_t kMaxConnections = 256;  // further ones wait in the listener's queue
  static constexpr size_t kWindowBytes = size_t{512} * 1024;

  explicit ForwardedPorts(std::function<void(Link::Message)> send) : send_(std::move(send)) {}

  // For the command's end: connections to this non-blocking listener go to the host's `port`.
  void accept_from(int listener, uint16_t port);
  // False if the message is of another kind.
  bool take(const Message& message);
  // Nothing is read while the link is full.
  void join(Turn* turn, bool link_is_full);

 private:
  struct Channel {
    UniqueFd fd;
    uint16_t connecting_to = 0;  // a port; 0: connected
    bool tries_ipv6 = false;
    std::string unwritten;
    size_t credit = kWindowBytes;  // what may be sent
    bool has_read_end = false, has_got_end = false, has_written_end = false;
  };
  void accept_one();
  void connect(uint32_t id, Channel* channel);
  void finish_connecting(uint32_t id, Channel* channel);
  void read(uint32_t id);
  void write(uint32_t id);
  void reset(uint32_t id);

  const std::function<void(Link::Message)> send_;
  int listener_ = -1;
  uint16_t port_ = 0;
  uint32_t last_id_ = 0;
  std::map<uint32_t, Channel> channels_;
};

}  // namespace xce::stream

#endif  // XCE_MODEL_STREAM_PORTS_H_
