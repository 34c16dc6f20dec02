#include "libxce/failover/connection.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <signal.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "libxce/failover/client_log.h"
#include "model/tunnel/stream.h"

namespace xce::client {
namespace {

constexpr unsigned kUserTimeoutMs = 3000;  // unacknowledged data for so long ends the connection
constexpr size_t kReadBuffer = 64 * 1024;

struct Write {
  uv_write_t request;
  std::string bytes;
};

void free_handle(uv_handle_t* handle) { delete reinterpret_cast<uv_tcp_t*>(handle); }

// uv_write raises SIGPIPE if the peer has closed, and a thread of the program may not block that.
template <typename Function>
int without_sigpipe(Function function) {
  sigset_t pipe, before;
  sigemptyset(&pipe);
  sigaddset(&pipe, SIGPIPE);
  pthread_sigmask(SIG_BLOCK, &pipe, &before);
  const int result = function();
  const timespec at_once = {};
  if (sigismember(&before, SIGPIPE) == 0) sigtimedwait(&pipe, nullptr, &at_once);
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return result;
}

}  // namespace

Connection::Connection(uv_loop_t* loop, uint64_t id, Address peer, net::Names* names,
                       net::TlsCredentials* tls, Events* events)
    : loop_(loop),
      id_(id),
      peer_(std::move(peer)),
      credentials_(tls),
      events_(events),
      names_(names) {}

Connection::~Connection() { close(); }

void Connection::close() {
  events_ = nullptr;
  drop_socket();
}

void Connection::drop_socket() {
  if (tcp_ == nullptr) return;
  tcp_->data = nullptr;
  uv_close(reinterpret_cast<uv_handle_t*>(tcp_), free_handle);
  tcp_ = nullptr;
}

void Connection::fail(int error) {
  if (events_ == nullptr) return;
  const auto self = shared_from_this();
  Events* events = events_;
  close();
  events->on_failed(this, error);
}

std::shared_ptr<const net::TlsContext> Connection::current_context() {
  std::string complaint;
  auto context = credentials_->current(&complaint);
  if (!complaint.empty()) log_line(XCE_LOG_WARN, complaint);
  return context;
}

bool Connection::still_trusted() {
  return tls_ == nullptr || (current_context() == context_ && tls_->outdated(*context_) == nullptr);
}

void Connection::open() {
  if (const std::string folder = credentials_ == nullptr ? "" : credentials_->tunnel_folder();
      !folder.empty())
    return open_tunnel(folder);
  addresses_ = names_->known(peer_.host, peer_.port);
  connect_next();
}

// The API server resolves the name. The handshake does not wait for its answer, to save a round trip.
void Connection::open_tunnel(const std::string& folder) {
  absl::StatusOr<UniqueFd> fd = tunnel::open_stream(folder, "controller " + to_string(peer_));
  if (!fd.ok()) return fail_later(error_of_tunnel(fd.status()));
  tcp_ = new uv_tcp_t;
  uv_tcp_init(loop_, tcp_);  // cannot fail: it makes no socket
  tcp_->data = this;
  if (const int rc = uv_tcp_open(tcp_, fd->get()); rc != 0) return fail_later(-rc);
  std::ignore = fd->release();
  tunnel_answer_.emplace();
  later([](Connection* c) { c->begin(); });
}

int Connection::error_of_tunnel(const absl::Status& refusal) {
  rejection_ = std::string(refusal.message());
  log_line(XCE_LOG_INFO, absl::StrCat("no tunnel to ", to_string(peer_), ": ", rejection_));
  return absl::IsUnavailable(refusal) ? ECONNREFUSED : EKEYREJECTED;
}

// Removes the answer from the front of `bytes`. False while it is incomplete, and after a refusal.
bool Connection::take_tunnel_answer(std::string_view* bytes) {
  const size_t end = bytes->find('\n');
  tunnel_answer_->append(bytes->substr(0, end));
  if (end == std::string_view::npos) return false;
  bytes->remove_prefix(end + 1);
  const absl::Status answer = tunnel::parse_answer(*tunnel_answer_).status();
  tunnel_answer_.reset();
  if (!answer.ok()) fail(error_of_tunnel(answer));
  return answer.ok() && !bytes->empty();
}

// Only a name without addresses is waited for, so that a slow name server cannot delay a failover.
// Otherwise the next connection uses the result.
bool Connection::look_up_again() {
  return addresses_.empty() && names_->wait(peer_.host, peer_.port, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self != nullptr && self->events_ != nullptr) self->open();
  });
}

// Tries the addresses in order; the last one's error is the connection's.
void Connection::connect_next() {
  while (next_address_ < addresses_.size()) {
    const sockaddr_storage& address = addresses_[next_address_++];
    tcp_ = new uv_tcp_t;
    if (const int rc = uv_tcp_init(loop_, tcp_); rc != 0) {
      delete tcp_;
      tcp_ = nullptr;
      last_error_ = -rc;
      continue;
    }
    tcp_->data = this;
    auto* request = new uv_connect_t;
    if (const int rc =
            uv_tcp_connect(request, tcp_, reinterpret_cast<const sockaddr*>(&address), on_connect);
        rc == 0)
      return;
    else
      last_error_ = -rc;
    delete request;
    drop_socket();
  }
  if (look_up_again()) return;
  fail_later(last_error_ == 0 ? EHOSTUNREACH : last_error_);  // no such name, or no name server
}

// Reports a failure from a fresh turn of the loop, so that open() never calls back.
void Connection::fail_later(int error) {
  later([error](Connection* c) { c->fail(error); });
}

void Connection::later(std::function<void(Connection*)> action) {
  struct Later {
    uv_timer_t timer;
    std::weak_ptr<Connection> connection;
    std::function<void(Connection*)> action;
  };
  auto* later = new Later{{}, weak_from_this(), std::move(action)};
  uv_timer_init(loop_, &later->timer);
  later->timer.data = later;
  uv_timer_start(
      &later->timer,
      [](uv_timer_t* timer) {
        auto* l = static_cast<Later*>(timer->data);
        const auto connection = l->connection.lock();
        uv_close(reinterpret_cast<uv_handle_t*>(timer),
                 [](uv_handle_t* h) { delete static_cast<Later*>(h->data); });
        if (connection != nullptr) l->action(connection.get());
      },
      0, 0);
}

void Connection::on_connect(uv_connect_t* request, int status) {
  auto* handle = reinterpret_cast<uv_tcp_t*>(request->handle);
  auto* c = static_cast<Connection*>(handle->data);
  delete request;
  if (c == nullptr) return;
  if (status != 0) {
    c->last_error_ = -status;
    c->drop_socket();
    c->connect_next();
    return;
  }
  uv_tcp_nodelay(handle, 1);
  uv_os_fd_t fd;
  if (uv_fileno(reinterpret_cast<uv_handle_t*>(handle), &fd) == 0)
    setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &kUserTimeoutMs, sizeof kUserTimeoutMs);
  c->begin();
}

void Connection::begin() {
  if (tcp_ == nullptr) return;
  last_heard_ms = uv_now(loop_);
  if (const int rc = uv_read_start(reinterpret_cast<uv_stream_t*>(tcp_), on_alloc, on_read);
      rc != 0) {
    fail(-rc);
    return;
  }
  const auto self = shared_from_this();
  if (credentials_ != nullptr) {
    context_ = current_context();
    tls_ = std::make_unique<net::TlsSession>(context_, net::TlsSession::Side::kClient);
    write_raw(tls_->take_output());
  }
  if (events_ != nullptr) events_->on_connected(this);
}

void Connection::on_alloc(uv_handle_t* handle, size_t, uv_buf_t* buffer) {
  auto* c = static_cast<Connection*>(handle->data);
  if (c == nullptr) {
    *buffer = uv_buf_init(nullptr, 0);
    return;
  }
  // One for all connections of a loop: each read is consumed before the next.
  // Left uninitialized, so that a short command touches only its first page.
  thread_local const std::unique_ptr<char[]> bytes(new char[kReadBuffer]);
  *buffer = uv_buf_init(bytes.get(), static_cast<unsigned>(kReadBuffer));
}

void Connection::on_read(uv_stream_t* stream, ssize_t n, const uv_buf_t* buffer) {
  auto* c = static_cast<Connection*>(stream->data);
  if (c == nullptr || n == 0) return;
  if (n < 0) {
    if (c->tls_ != nullptr && !c->tls_->established() && !c->tunnel_answer_)
      log_line(XCE_LOG_WARN, absl::StrCat(to_string(c->peer_),
                                          " closed the connection during the TLS handshake; check "
                                          "that this controller uses TLS"));
    c->fail(n == UV_EOF ? ECONNRESET : static_cast<int>(-n));
    return;
  }
  c->last_heard_ms = uv_now(c->loop_);
  c->received({buffer->base, static_cast<size_t>(n)});
}

int Connection::descriptor() const {
  uv_os_fd_t fd = -1;
  if (tcp_ != nullptr) uv_fileno(reinterpret_cast<const uv_handle_t*>(tcp_), &fd);
  return fd;
}

void Connection::read_now() {
  char bytes[8 * 1024];
  const ssize_t n = recv(descriptor(), bytes, sizeof bytes, MSG_DONTWAIT);
  if (n <= 0) return;
  last_heard_ms = uv_now(loop_);
  received({bytes, static_cast<size_t>(n)});
}

void Connection::received(std::string_view bytes) {
  if (tunnel_answer_ && !take_tunnel_answer(&bytes)) return;
  std::string plain;
  if (tls_ != nullptr) {
    if (!decrypt(bytes, &plain)) return;
    bytes = plain;
  } else if (bytes == net::kTlsMismatch) {
    rejection_ =
        absl::StrCat(to_string(peer_),
                     " requires a certificate, but this client has none; set tls_ca, tls_cert and "
                     "tls_key. An administrator can create these files with 'xce pki issue'");
    fail(EKEYREJECTED);
    return;
  }
  decoder_.feed(bytes);
  dispatch_frames();
}

// False when the connection has failed.
bool Connection::decrypt(std::string_view bytes, std::string* plain) {
  const auto self = shared_from_this();
  const absl::Status status = tls_->feed(bytes, plain);
  write_raw(tls_->take_output());
  if (status.ok()) return tcp_ != nullptr;
  if (absl::IsUnavailable(status)) {
    fail(ECONNRESET);
    return false;
  }
  log_line(XCE_LOG_WARN, absl::StrCat("no connection to ", to_string(peer_), ": ",
                                      std::string(status.message())));
  rejection_ = absl::StrCat(to_string(peer_), ": ", std::string(status.message()));
  // A rejection is final, unless renewed files were not read in time for this connection.
  const bool is_final = absl::IsUnauthenticated(status) && credentials_->is_newest(*context_);
  fail(is_final ? EKEYREJECTED : EPROTO);
  return false;
}

void Connection::dispatch_frames() {
  const auto self = shared_from_this();
  while (events_ != nullptr) {
    auto frame = decoder_.next();
    if (!frame.ok()) {
      fail(EPROTO);
      return;
    }
    if (!frame->has_value()) return;
    events_->on_frame(this, *std::move(*frame));
  }
}

void Connection::write(std::string bytes) {
  if (tls_ == nullptr) {
    write_raw(std::move(bytes));
    return;
  }
  tls_->write(bytes);
  write_raw(tls_->take_output());
}

void Connection::write_raw(std::string bytes) {
  if (tcp_ == nullptr || bytes.empty()) return;
  auto* const stream = reinterpret_cast<uv_stream_t*>(tcp_);
  if (uv_stream_get_write_queue_size(stream) == 0) {
    const ssize_t sent =
        send(descriptor(), bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    if (sent < 0 && errno != EAGAIN && errno != EINTR) return fail_later(errno);
    if (sent > 0) bytes.erase(0, static_cast<size_t>(sent));
    if (bytes.empty()) return;
  }
  auto* w = new Write{{}, std::move(bytes)};
  w->request.data = w;
  uv_buf_t buffer = uv_buf_init(w->bytes.data(), static_cast<unsigned>(w->bytes.size()));
  const int rc =
      without_sigpipe([&] { return uv_write(&w->request, stream, &buffer, 1, on_written); });
  if (rc == 0) return;
  delete w;
  fail_later(-rc);
}

void Connection::on_written(uv_write_t* request, int status) {
  auto* c = static_cast<Connection*>(request->handle->data);
  delete static_cast<Write*>(request->data);
  if (c != nullptr && status != 0) c->fail(-status);
}

}  // namespace xce::client
