// One end of a file stream (protocol.h). I/O; its calls wait; one thread at a time.
#ifndef XCE_MODEL_FILES_CHANNEL_H_
#define XCE_MODEL_FILES_CHANNEL_H_

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/base/unique_fd.h"
#include "model/files/protocol.h"
#include "model/stream/socket.h"

namespace xce::files {

inline constexpr int kForever = -1;

// Errors: Unavailable if the connection is lost or silent for too long, the other end's error if it
// has sent one, and DataLoss for a frame that does not belong there.
class Channel {
 public:
  struct Frame {
    Kind kind = Kind::kEnd;
    std::string_view bytes;  // until the next call
  };
  using Sink = std::function<absl::Status(std::string_view)>;

  Channel(UniqueFd connected, const std::string& key, net::TlsSession::Side side);

  // Waits until the other end has shown that it knows the key.
  absl::Status greet(int patience_ms);
  // How long later calls wait while no byte moves. At first kForever.
  void set_patience_ms(int patience_ms) { patience_ms_ = patience_ms; }
  // Waits also end when this descriptor is hung up.
  void end_with(int fd) { watched_fd_ = fd; }

  // At most kMaxFrameBytes. Returns once the kernel has all of it.
  absl::Status send(Kind kind, std::string_view bytes = {});
  absl::Status send(Kind kind, const Fields& fields) { return send(kind, fields.encode()); }
  // A part of a body, of any size. Small parts wait for the next call. An error that the other end
  // has sent meanwhile is returned, so that a long body stops early.
  absl::Status send_data(std::string_view bytes);
  // Ends a body without waiting for the kernel, which suits many small ones.
  absl::Status end_body();
  // Sends the error, and discards what arrives until the other end has closed.
  void fail(const absl::Status& error);

  absl::StatusOr<Frame> receive();
  absl::StatusOr<std::string_view> expect(Kind kind);
  absl::StatusOr<Fields> answer();
  absl::StatusOr<Fields> ask(Kind kind, const Fields& fields);
  // The next part of a body; empty at its end.
  absl::StatusOr<std::string_view> receive_data();
  absl::Status receive_body(const Sink& sink);

 private:
  absl::Status move(int patience_ms);
  absl::Status flush();
  absl::Status stop_if_refused();
  void add_frame(Kind kind, std::string_view bytes);

  stream::Socket socket_;
  int patience_ms_ = kForever;
  int watched_fd_ = -1;
  absl::Status lost_;
  std::string in_;
  size_t taken_ = 0;  // of in_
  std::string out_;   // whole frames
};

}  // namespace xce::files

#endif  // XCE_MODEL_FILES_CHANNEL_H_
