// The local socket by which the commands in a job reach the shepherd of its script. It carries one
// datagram per StopRequest or answer, and has an abstract name, so it needs no disk. Each side
// ignores all senders except root and the job's user. Not thread-safe.
#ifndef XCE_MODEL_STREAM_STOP_SOCKET_H_
#define XCE_MODEL_STREAM_STOP_SOCKET_H_

#include <sys/socket.h>
#include <sys/types.h>
#include <sys/un.h>

#include <cstdint>
#include <optional>

#include "common/base/unique_fd.h"
#include "model/stream/stop_kind.h"

namespace xce::stream {

class StopSocket {
 public:
  struct Script {
    uint64_t cluster = 0, job = 0;
    uint32_t attempt = 0;
  };

  // After a failure, these return a socket that neither sends nor receives.
  static StopSocket listen(const Script& script, uid_t user);
  static StopSocket connect(const Script& script);

  int fd() const { return fd_.get(); }
  // Does not wait. A listening socket answers the last request that it has received.
  // Returns false if nobody listens.
  bool send(const StopRequest& message);
  // Does not wait.
  std::optional<StopRequest> receive();

 private:
  UniqueFd fd_;
  uid_t user_ = 0;
  sockaddr_un peer_{};
  socklen_t peer_size_ = 0;
};

}  // namespace xce::stream

#endif  // XCE_MODEL_STREAM_STOP_SOCKET_H_
