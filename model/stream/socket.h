// A TCP connection between two processes that know the same key (TlsContext::of_key). Never waits:
// for a poll loop of one thread.
#ifndef XCE_MODEL_STREAM_SOCKET_H_
#define XCE_MODEL_STREAM_SOCKET_H_

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "model/tls/tls.h"

namespace xce::stream {

// A listening TCP socket on this port (0: any free one) of all addresses, of IPv4 alone where there
// is no IPv6. -1: errno tells.
int open_listener(uint16_t port);

class Socket {
 public:
  // Takes over a TCP socket that is connected, or is connecting without waiting.
  Socket(int fd, std::shared_ptr<const net::TlsContext> context, net::TlsSession::Side side);
  ~Socket();
  Socket(const Socket&) = delete;
  Socket& operator=(const Socket&) = delete;

  int fd() const { return fd_; }
  short events() const;  // to wait for with poll(2)
  // The other side's machine has answered, whether or not its process has.
  bool reached() const { return reached_; }
  // The other side knows the key.
  bool established() const { return tls_.established(); }
  // What the other side's certificate says; no role where a key did instead.
  const net::CertIdentity& peer() const { return tls_.peer(); }
  std::string peer_pem() const { return tls_.peer_pem(); }
  bool has_output() const { return !out_.empty() || tls_.has_output(); }

  void write(std::string_view plain) { tls_.write(plain); }
  // Sends and receives what can be at once and appends what came. 0, or why the connection is over,
  // as errno: ECONNRESET: the other side closed it; EKEYREJECTED: it does not know the key.
  int move(std::string* received);

 private:
  int flush();

  const int fd_;
  net::TlsSession tls_;
  std::string out_;  // encrypted
  size_t sent_ = 0;  // of out_
  bool reached_ = false;
};

}  // namespace xce::stream

#endif  // XCE_MODEL_STREAM_SOCKET_H_
