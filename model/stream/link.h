// A row of messages between two processes that outlives its connections. PURE: the owner has the
// socket.
//
// Messages are numbered. Each side confirms what it has received; what was not confirmed when a
// connection ended is sent again on the next one, and arrives once and in order. On a connection
// a message follows a header {its number, the last number received from the other side, its size},
// three little-endian numbers of 8 bytes. A header of number 0 only confirms.
#ifndef XCE_MODEL_STREAM_LINK_H_
#define XCE_MODEL_STREAM_LINK_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"

namespace xce::stream {

inline constexpr size_t kMaxMessage = 80 * 1024;  // bytes
inline constexpr size_t kWindow = 1024 * 1024;    // bytes that may wait for their confirmation

// The same between a command and each of `hosts`, so that all together do not fill its memory.
constexpr size_t window_of(size_t hosts) {
  const size_t part = 64 * kWindow / (hosts + 1);
  return part > kWindow ? kWindow : part < kWindow / 64 ? kWindow / 64 : part;
}

class Link {
 public:
  using Message = std::shared_ptr<const std::string>;  // one may go to thousands

  explicit Link(size_t window = kWindow) : window_(window) {}

  // At most kMaxMessage bytes. Always taken, but while the link is full, make no new ones of what
  // can wait.
  void send(Message message);
  bool full() const { return waiting_bytes_ >= window_; }
  bool all_confirmed() const { return waiting_.empty(); }
  // While held, what arrives is not confirmed, so that the other side's link becomes full.
  void hold(bool held) { held_ = held; }

  // There is a new connection.
  void connected();
  // Takes what came on the connection and appends the messages that are new. InvalidArgument: that
  // is no link of ours; the connection must be closed.
  absl::Status feed(std::string_view bytes, std::vector<std::string>* messages);
  // What to send on the connection now: about 256 KiB at most.
  std::string take_output();
  bool has_output() const {
    return sent_ < waiting_.size() || must_tell_ || (!held_ && told_ != received_);
  }

 private:
  void confirmed(uint64_t number);

  const size_t window_;
  std::deque<Message> waiting_;  // not confirmed
  size_t waiting_bytes_ = 0;
  uint64_t first_ = 1;      // the number of waiting_'s first
  size_t sent_ = 0;         // how many of waiting_ this connection has had
  uint64_t received_ = 0;   // the last number that arrived
  uint64_t told_ = 0;       // the last number that was confirmed
  bool must_tell_ = false;  // to a new connection
  bool held_ = false;
  std::string in_;  // not yet a whole message
};

}  // namespace xce::stream

#endif  // XCE_MODEL_STREAM_LINK_H_
