// Connecting, and sending and receiving single lines: blocking calls with a deadline. I/O; any thread.
#ifndef XCE_COMMON_NET_EXCHANGE_H_
#define XCE_COMMON_NET_EXCHANGE_H_

#include <chrono>
#include <string>

#include "absl/status/statusor.h"

namespace xce::net {

using Deadline = std::chrono::steady_clock::time_point;
inline Deadline deadline_in(int ms) {
  return std::chrono::steady_clock::now() + std::chrono::milliseconds(ms);
}

// Waits for events of poll(2). False: the deadline has passed.
bool wait_ready(int fd, short events, Deadline until);
// A socket that is connected to "host:port", or to the local socket "/path". Unavailable says why not.
absl::StatusOr<int> dial(const std::string& address, Deadline until);
// Sends a line of a few KiB at most, and its end. False: the connection is broken.
bool send_line(int fd, const std::string& line);
// The next line without its end; no byte behind it is read. "": none of at most 8 KiB came in time.
std::string receive_line(int fd, Deadline until);

}  // namespace xce::net

#endif  // XCE_COMMON_NET_EXCHANGE_H_
