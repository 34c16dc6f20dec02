// One TCP connection of a client: resolve, connect, cut the stream into frames, write. I/O through
// libuv. Everything here runs on the thread of its loop. Made for one peer and one life: when it
// has failed, make another.
#ifndef XCE_LIBXCE_FAILOVER_CONNECTION_H_
#define XCE_LIBXCE_FAILOVER_CONNECTION_H_

#include <sys/socket.h>
#include <uv.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "libxce/failover/address.h"
#include "common/net/frame.h"
#include "common/net/names.h"
#include "model/tls/tls.h"

namespace xce::client {

class Connection : public std::enable_shared_from_this<Connection> {
 public:
  class Events {
   public:
    virtual ~Events() = default;
    virtual void on_connected(Connection* connection) = 0;
    virtual void on_frame(Connection* connection, std::vector<uint64_t> words) = 0;
    // Refused, reset, ended by the peer, or garbage received; `error` is a positive errno:
    // EKEYREJECTED when one side did not accept the other's certificate, or only one of them uses
    // TLS. Comes once, and nothing after it.
    virtual void on_failed(Connection* connection, int error) = 0;
  };

  // tls: null for a plain connection; it and the names must outlive this.
  Connection(uv_loop_t* loop, uint64_t id, Address peer, net::Names* names,
             net::TlsCredentials* tls, Events* events);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  uint64_t id() const { return id_; }
  const Address& peer() const { return peer_; }
  // After EKEYREJECTED: the reason, for people.
  const std::string& rejection() const { return rejection_; }

  // Whether a new handshake would accept the controller's certificate too: the TLS files are
  // unchanged, and it has not expired. Always true without TLS.
  bool still_trusted();

  // Starts to resolve and connect; on_connected or on_failed follows, never from inside this call.
  void open();
  // Sends bytes, in order. Only between on_connected and the end.
  void write(std::string bytes);
  // Handles some of the bytes that have arrived, without waiting for libuv to report them. The end
  // of the stream and errors are left to libuv.
  void read_now();
  // Ends it without an event.
  void close();

  uint64_t last_heard_ms = 0;  // loop time of the last bytes received

 private:
  static void on_connect(uv_connect_t* request, int status);
  static void on_alloc(uv_handle_t* handle, size_t suggested, uv_buf_t* buffer);
  static void on_read(uv_stream_t* stream, ssize_t n, const uv_buf_t* buffer);
  static void on_written(uv_write_t* request, int status);

  std::shared_ptr<const net::TlsContext> current_context();
  int descriptor() const;  // -1 without a socket
  void open_tunnel(const std::string& folder);
  void begin();
  bool take_tunnel_answer(std::string_view* bytes);
  int error_of_tunnel(const absl::Status& refusal);
  void connect_next();
  bool look_up_again();
  void drop_socket();
  void fail(int error);
  void fail_later(int error);
  void later(std::function<void(Connection*)> action);
  void dispatch_frames();
  void received(std::string_view bytes);
  bool decrypt(std::string_view bytes, std::string* plain);
  void write_raw(std::string bytes);

  uv_loop_t* const loop_;
  const uint64_t id_;
  const Address peer_;
  net::TlsCredentials* const credentials_;
  std::shared_ptr<const net::TlsContext> context_;  // of the handshake
  std::unique_ptr<net::TlsSession> tls_;
  Events* events_;  // null when closed or failed
  net::Names* const names_;
  uv_tcp_t* tcp_ = nullptr;
  net::Addresses addresses_;
  size_t next_address_ = 0;
  int last_error_ = 0;
  std::string rejection_;
  std::optional<std::string> tunnel_answer_;  // while it is incomplete
  net::FrameDecoder decoder_{net::kMaxFrame, 1 << 20};  // keeps room for the next page of a list
};

}  // namespace xce::client

#endif  // XCE_LIBXCE_FAILOVER_CONNECTION_H_
