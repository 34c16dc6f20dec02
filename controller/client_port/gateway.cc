#include "controller/client_port/gateway.h"

#include <sys/socket.h>
#include <unistd.h>

#include <cstdlib>
#include <type_traits>

#include "absl/strings/str_cat.h"
#include "controller/client_port/certificate.h"
#include "controller/client_port/connection_reaper.h"
#include "controller/client_port/descriptors.h"
#include "controller/client_port/wire.h"
#include "common/base/check.h"
#include "common/base/crash_point.h"
#include "common/base/host_port.h"
#include "common/base/supported_releases.h"
#include "model/codes/coded_status.h"
#include "model/codes/service.h"
#include "common/net/address.h"
#include "spdlog/spdlog.h"

namespace xce::service {
namespace {

constexpr int kBacklog = 4096;
constexpr int kHandshakesATurn = 8;   // steps, of about 0.3 ms each
constexpr uint64_t kGroupsMs = 3000;  // how long a request waits for the user database
constexpr uint64_t kShortageReportMs = 10'000;

size_t places(size_t all, size_t kept) { return all > kept ? all - kept : 1; }

// How many connections of users there may be.
struct UserPlaces {
  explicit UserPlaces(const Limits& limits)
      : all(places(places(limits.connections, limits.reserved_for_peers),
                   limits.reserved_for_daemons)),
        per_address(places(limits.connections_an_address, limits.reserved_an_address)),
        per_user(limits.descriptors == 0 ? SIZE_MAX : all / 2) {}
  size_t all, per_address;
  size_t per_user;  // whatever that user's limit says
};

}  // namespace

Gateway::Gateway(Limits limits, std::shared_ptr<net::TlsCredentials> tls, Inlet inbound)
    : limits_(limits), tls_(std::move(tls)), inlet_(std::move(inbound)) {
  if (uv_loop_init(&loop_) != 0) abort_because("no file descriptors for the client event loop");
  mailbox_.open(&loop_, [this](std::vector<Outgoing> outgoing) { take(std::move(outgoing)); });
  uv_timer_init(&loop_, &sweeper_);
  uv_prepare_init(&loop_, &before_wait_);
  uv_idle_init(&loop_, &more_);
  sweeper_.data = before_wait_.data = this;
  uv_timer_start(
      &sweeper_, [](uv_timer_t* t) { static_cast<Gateway*>(t->data)->sweep(); }, kSweepMs,
      kSweepMs);
  uv_unref(reinterpret_cast<uv_handle_t*>(&before_wait_));
  uv_prepare_start(&before_wait_, [](uv_prepare_t* p) { static_cast<Gateway*>(p->data)->turn(); });
}

Gateway::~Gateway() {
  stop();
  if (uv_loop_close(&loop_) != 0) spdlog::error("the client event loop was busy at shutdown");
}

absl::Status Gateway::listen(const std::string& host, uint16_t port) {
  sockaddr_storage address;
  if (!net::numeric_address(host, port, &address))
    return absl::InvalidArgumentError(absl::StrCat(host, " is not an IP address"));
  uv_tcp_init(&loop_, &listener_);
  listener_.data = this;
  listening_ = true;
  int rc = uv_tcp_bind(&listener_, reinterpret_cast<sockaddr*>(&address), 0);
  if (rc == 0) rc = uv_listen(reinterpret_cast<uv_stream_t*>(&listener_), kBacklog, on_connection);
  if (rc == UV_EADDRINUSE)
    return absl::AlreadyExistsError(absl::StrCat(
        "port ", port, " on ", host,
        " is in use, perhaps by another controller; choose another port with --listen"));
  if (rc != 0)
    return absl::InvalidArgumentError(
        absl::StrCat("cannot listen on ", address_text(host, port), ": ", uv_strerror(rc)));
  port_ = net::bound_port(&listener_);
  return absl::OkStatus();
}

absl::Status Gateway::listen_http(const std::string& host, uint16_t port, Http handler) {
  http_ = std::make_unique<HttpServer>(
      &loop_, [this, handler = std::move(handler)](const std::string& path) {
        GatewayCounts counts;
        counts.connections = connections_.size();
        counts.refused_connections = refused_connections_;
        counts.refused_requests = refused_requests_;
        counts.outbox = mailbox_.size();
        return handler(path, counts);
      });
  return http_->listen(host, port);
}

void Gateway::start() {
  thread_ = std::thread([this] { run(); });
}

void Gateway::post(std::vector<Outgoing> outgoing) {
  for (const Outgoing& each : outgoing)
    if (const auto* answer = std::get_if<Answer>(&each)) outbox_.bytes += answer->bytes;
  mailbox_.post_all(std::move(outgoing));
}

void Gateway::run() {
  uv_run(&loop_, UV_RUN_DEFAULT);  // until finish() and the end of the last connection
  uv_close(reinterpret_cast<uv_handle_t*>(&sweeper_), nullptr);
  uv_close(reinterpret_cast<uv_handle_t*>(&before_wait_), nullptr);
  uv_close(reinterpret_cast<uv_handle_t*>(&more_), nullptr);
  uv_run(&loop_, UV_RUN_DEFAULT);
}

void Gateway::stop() {
  if (finishing_) return;
  if (thread_.joinable()) {
    post({Finish{}});
    thread_.join();
  } else {  // never started
    finish();
    run();
  }
}

// ---- connections --------------------------------------------------------------------------------

void Gateway::on_connection(uv_stream_t* server, int status) {
  auto* const self = static_cast<Gateway*>(server->data);
  if (status == 0)
    self->accept_waiting();
  else
    self->on_complaint(absl::StrCat("cannot accept connections: ", uv_strerror(status)));
}

// libuv 1.45 and later accept one connection per turn. The others would wait in the kernel, oldest
// first, where admit_handshake() cannot choose among them.
void Gateway::accept_waiting() {
  accept(std::nullopt);
  uv_os_fd_t listener = -1;
  if (uv_fileno(reinterpret_cast<uv_handle_t*>(&listener_), &listener) != 0) return;
  for (int accepted = 0; accepted < kBacklog; ++accepted) {
    const int socket = accept4(listener, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (socket < 0) return;  // libuv meets and handles a lasting error itself
    accept(socket);
  }
}

void Gateway::accept(std::optional<int> socket) {
  const ConnId id = ++last_id_;
  std::shared_ptr<net::TlsSession> session;
  if (tls_ != nullptr) {
    std::string complaint;
    session = std::make_shared<net::TlsSession>(tls_->current(&complaint),
                                                net::TlsSession::Side::kServer);
    if (!complaint.empty()) spdlog::warn("{}", complaint);
  }
  auto owned = std::make_unique<Connection>(&loop_, static_cast<ConnectionOwner*>(this), &limits_,
                                            id, std::move(session));
  Connection* connection = owned.get();
  connections_[id] = std::move(owned);
  if (connection->accept(reinterpret_cast<uv_stream_t*>(&listener_), socket) != 0) {
    connection->close();
    return;
  }
  Address& address = by_address_[connection->address()];
  ++address.connections;
  if (!let_in(connection)) {
    ++refused_connections_;
    connection->close();
    return;
  }
  greeting_.insert(id);
  address.greeting.insert(id);
}

// A flood must keep out neither controllers nor daemons, which say at once who they are. So a place
// that is wanted is taken from who has said nothing for longest. Without descriptors one newcomer
// still gets in: it is a controller, or its hello is refused with the reason.
bool Gateway::let_in(Connection* connection) {
  if (connections_.size() - std::min(clients_ - users_, limits_.more_daemons) >
      limits_.connections) {
    if (!drop_oldest(&greeting_)) {
      on_complaint(absl::StrCat("connection from ", connection->address(),
                                " refused: ", connections_.size() - 1, " connections are open"));
      return false;
    }
  } else if (descriptor_room() == Room::kFilesOnly) {
    report_shortage();
    drop_oldest(&greeting_);
  }
  Address& address = by_address_[connection->address()];
  if (counts(*connection) && address.connections > limits_.connections_an_address &&
      !drop_oldest(&address.greeting)) {
    on_complaint(absl::StrCat("connection from ", connection->address(),
                              " refused: that address has reached the limit of ",
                              limits_.connections_an_address, " connections"));
    return false;
  }
  return true;
}

// Returns the words for a refused client. The log line is not limited together with the warnings
// about single connections, a flood of which would hide it.
CodedText Gateway::report_shortage() {
  CodedText words = out_of_descriptors();
  if (uv_now(&loop_) >= next_shortage_report_ms_) {
    next_shortage_report_ms_ = uv_now(&loop_) + kShortageReportMs;
    spdlog::error("refusing clients while {} are connected: {}", clients_, words.text());
  }
  return words;
}

// Whether its address has a limit.
bool Gateway::counts(const Connection& connection) const {
  return limits_.limit_loopback || !connection.loopback();
}

bool Gateway::drop_oldest(std::set<ConnId>* greeting) {
  if (greeting->empty()) return false;
  Connection* const oldest = connections_.at(*greeting->begin()).get();
  on_complaint(absl::StrCat(
      "connection ", oldest->id(), " from ", oldest->address(),
      " closed: too many connections are open, and this client had not yet identified itself"));
  ++refused_connections_;
  by_address_[oldest->address()].greeting.erase(oldest->id());
  greeting_.erase(oldest->id());
  oldest->close();
  return true;
}

// Why a connection may not become one of this client; empty: it may.
CodedText Gateway::no_room_for(const Connection& connection, const Identity& who) {
  const bool user = who.role == Role::kUser;
  if (descriptor_room() < (user ? Room::kUsers : Room::kDaemons)) return report_shortage();
  const auto cause = [this](bool set_by_descriptors) {
    return set_by_descriptors ? ": " + report_shortage().text() : "";
  };
  const size_t in_all = places(limits_.connections, limits_.reserved_for_peers);
  if (clients_ >= in_all + limits_.more_daemons)
    return code::kClientConnectionLimit(
        clients_, cause(limits_.descriptors != 0 || limits_.more_daemons != 0));
  if (!user) return {};
  const UserPlaces most(limits_);
  if (users_ >= most.all)
    return code::kAllUsersConnectionLimit(users_, cause(limits_.descriptors != 0));
  const auto address = by_address_.find(connection.address());
  const size_t from_there = address == by_address_.end() ? 0 : address->second.users;
  if (counts(connection) && from_there >= most.per_address)
    return code::kAddressConnectionLimit(from_there, connection.address());
  return budgets_.too_many_connections(who, most.per_user);
}

// Commands that only wait then disconnect, so half of each limit remains for short commands.
bool Gateway::is_crowded(const Connection& connection) const {
  if (connection.who() == nullptr || connection.who()->role != Role::kUser) return false;
  const UserPlaces most(limits_);
  return users_ > most.all / 2 || budgets_.is_crowded(*connection.who(), most.per_user) ||
         (counts(connection) && by_address_.at(connection.address()).users > most.per_address / 2);
}

// A connection has said hello, and was welcome.
void Gateway::greeted(Connection* connection) {
  Address& address = by_address_[connection->address()];
  greeting_.erase(connection->id());
  address.greeting.erase(connection->id());
  ++clients_;
  if (connection->who()->role == Role::kWorker) leave_to_kernel(connection->descriptor());
  if (connection->who()->role != Role::kUser) return;
  ++users_;
  ++address.users;
  budgets_.count_connection(*connection->who(), 1);
}

void Gateway::on_closed(Connection* connection) {
  if (connection->known) inbound_.push_back(Closed{connection->id()});
  greeting_.erase(connection->id());
  const bool user = connection->who() != nullptr && connection->who()->role == Role::kUser;
  if (connection->who() != nullptr) --clients_;
  if (user) --users_;
  if (user) budgets_.count_connection(*connection->who(), -1);
  if (const auto it = by_address_.find(connection->address()); it != by_address_.end()) {
    it->second.greeting.erase(connection->id());
    if (user) --it->second.users;
    if (--it->second.connections == 0) by_address_.erase(it);
  }
  connections_.erase(connection->id());
}

void Gateway::on_complaint(const std::string& words) {
  if (warnings_.admit(uv_now(&loop_))) spdlog::warn("{}", words);
}

Connection* Gateway::find(ConnId id) {
  const auto it = connections_.find(id);
  return it == connections_.end() || it->second->closing() ? nullptr : it->second.get();
}

// ---- input --------------------------------------------------------------------------------------

void Gateway::on_peer(int fd, std::string already_read, std::shared_ptr<net::TlsSession> tls) {
  inbound_.push_back(PeerConnection{fd, std::move(already_read), std::move(tls)});
}

void Gateway::on_bad_input(Connection* connection, const std::string& why) {
  close_as_invalid(connection, code::kMalformedInput(why));
}

void Gateway::close_as_invalid(Connection* connection, CodedText refusal) {
  on_complaint(absl::StrCat("connection ", connection->id(), " from ", connection->address(),
                            " closed: ", refusal.text()));
  if (connection->phase() == Connection::Phase::kPreamble) {
    connection->close();
    return;
  }
  refuse(connection, 0, std::move(refusal));
  connection->close_after_flush();
}

void Gateway::on_frame(Connection* connection, const std::vector<uint64_t>& payload) {
  Decoded decoded;
  Request& request = decoded.request;
  const absl::Status status = decode_request(payload, &decoded);
  if (!status.ok()) {
    if (request.seq == 0 || connection->who() == nullptr) {
      close_as_invalid(connection, coded_text_of(status));
      return;
    }
    refuse(connection, request.seq, coded_text_of(status));
    return;
  }
  if (is_unsupported(request.release)) {
    const Role role = decoded.hello.role;
    const CodedText why = code::kDaemonReleaseUnsupported(
        role == Role::kUser ? "client" : name_of(role), version_text(request.release), kRelease,
        version_text(oldest_supported_version()));
    on_complaint(absl::StrCat("client from ", connection->address(), " refused: ", why.text()));
    refuse(connection, request.seq, why);
    connection->close_after_flush();
    return;
  }
  if (request.ask == OpCode::kHello) {
    if (!take_hello(connection, &request, decoded.hello)) return;
  } else if (connection->who() == nullptr) {
    refuse(connection, request.seq, code::kHelloRequired());
    connection->close_after_flush();
    return;
  }
  request.who = connection->who();
  request.release = connection->recipient.release;
  if (decoded.on_behalf.has_value()) {
    Identity who;
    CodedText why;
    if (!apply_person(*connection->who(), *decoded.on_behalf, &who, &why)) {
      on_complaint(absl::StrCat("request from ", connection->address(), " refused: ", why.text()));
      refuse(connection, request.seq, std::move(why));
      return;
    }
    request.who = std::make_shared<const Identity>(std::move(who));
    request.without_roles = decoded.on_behalf->without_roles;
  }
  if (connection->in_flight >= limits_.requests_in_flight) {
    refuse(connection, request.seq, code::kConnectionRequestLimit(limits_.requests_in_flight));
    return;
  }
  if (CodedText why = budgets_.too_many_requests(*request.who, uv_now(&loop_)); !why.empty()) {
    refuse(connection, request.seq, std::move(why));
    return;
  }
  if (!is_one_way(request.ask)) ++connection->in_flight;
  if (request.deadline_ms != 0) request.deadline_ms += uv_hrtime() / 1000000;
  request.bytes = payload.size() * sizeof payload[0];
  request.conn = connection->id();
  request.flow = connection->flow();
  connection->known = true;
  inbound_.push_back(std::move(request));
}

// Requests whose users' groups are known by now go back to the consensus thread.
void Gateway::hand_back_with_groups() {
  const uint64_t now_ms = uv_hrtime() / 1'000'000;
  std::set<std::string> unknown;  // an answer during this loop must not let a request overtake
  for (WithoutGroups& each : std::exchange(without_groups_, {})) {
    Request& request = each.what.request;
    std::optional<Groups> groups;
    if (unknown.count(each.what.user) == 0) groups = groups_.find(each.what.user, now_ms);
    if (!groups) unknown.insert(each.what.user);
    if (groups) {
      request.groups = *std::move(groups);
      request.groups_known = true;
      inbound_.push_back(std::move(request));
    } else if (now_ms < each.until_ms) {
      without_groups_.push_back(std::move(each));
    } else {
      Answer late;
      late.conn = request.conn;
      late.seq = request.seq;
      late.ask = request.ask;
      late.refuse(code::kGroupLookupFailed(each.what.user));
      take_answer(late);
    }
  }
}

bool Gateway::take_hello(Connection* connection, Request* request, const Identity& claimed) {
  const auto& who = connection->who();
  Identity hello = claimed;
  CodedText wrong;
  if (connection->certificate() != nullptr)
    wrong = apply_certificate(*connection->certificate(), &hello);
  if (!wrong.empty())
    on_complaint(absl::StrCat("connection ", connection->id(), " from ", connection->address(),
                              ": ", wrong.text()));
  else if (hello.role == Role::kNone || hello.role == Role::kController)
    wrong = code::kHelloRoleInvalid(name_of(hello.role));
  else if (hello.role == Role::kWorker && hello.name.empty())
    wrong = code::kHelloHostMissing();
  else if (who && (who->role != hello.role || who->name != hello.name))
    wrong = code::kConnectionRoleChanged();
  else if (who && who->role != Role::kApiserver &&
           (who->user != hello.user || who->uid != hello.uid))
    wrong = code::kConnectionUserChanged();
  if (wrong.empty() && who == nullptr) {
    CodedText full = no_room_for(*connection, hello);
    if (!full.empty()) {
      ++refused_connections_;
      on_complaint(absl::StrCat("client from ", connection->address(), " refused: ", full.text()));
      refuse(connection, request->seq, std::move(full));
      connection->close_after_flush();
      return false;
    }
  }
  if (wrong.empty()) {
    const bool first = who == nullptr;
    hello.address = connection->address();
    connection->open(std::make_shared<const Identity>(hello));
    connection->recipient = {hello.role, request->release};
    if (first) greeted(connection);
    if (const net::CertIdentity* const shown = connection->certificate();
        shown != nullptr && !shown->token_id.empty()) {
      ApiToken& token = request->what.emplace<ApiToken>();
      token.user = shown->name;
      token.id = shown->token_id;
      token.issued_ms = shown->token_issued_s * 1000;
    }
    return true;
  }
  refuse(connection, request->seq, std::move(wrong));
  if (!who) connection->close_after_flush();
  return false;
}

// ---- output -------------------------------------------------------------------------------------

void Gateway::refuse(Connection* connection, uint64_t seq, CodedText refusal) {
  ++refused_requests_;
  Answer answer;
  answer.seq = seq;
  answer.refuse(std::move(refusal));
  send(connection, encode_answer(answer));
}

void Gateway::send(Connection* connection, std::string_view payload) {
  send_backlog(connection->id());
  write(connection, payload);
}

void Gateway::send_backlog(ConnId id) {
  std::vector<WaitingPush> pushes = backlog_.take(id);
  if (pushes.empty()) pushes = worker_backlog_.take(id);  // a connection never changes its role
  for (WaitingPush& push : pushes) {
    Connection* const connection = find(id);
    if (connection == nullptr) return;
    if (push.bytes == nullptr) push.bytes = encode(push.batch, connection->recipient);
    if (push.bytes->size() > net::kMaxFrame) return connection->close();
    connection->flow()->bytes -= push.estimated_bytes;  // the hub's guess makes way for what it is
    write(connection, *push.bytes);
  }
}

void Gateway::write(Connection* connection, std::string_view payload) {
  if (!connection->dirty) {
    connection->dirty = true;
    dirty_.push_back(connection->id());
  }
  connection->send(payload);
  unchecked_ += static_cast<int64_t>(payload.size());
  if (unchecked_ > limits_.output_bytes) close_greedy();
}

void Gateway::take(std::vector<Outgoing> outgoing) {
  for (Outgoing& each : outgoing) {
    if (const auto* answer = std::get_if<Answer>(&each)) take_answer(*answer);
    if (const auto* delivery = std::get_if<push::Delivery>(&each)) take_delivery(*delivery);
    if (const auto* order = std::get_if<CloseConn>(&each)) take_close(*order);
    if (auto* groups = std::get_if<LookUpGroups>(&each))
      without_groups_.push_back({std::move(*groups), uv_hrtime() / 1'000'000 + kGroupsMs});
    if (auto* limits = std::get_if<LimitUsers>(&each))
      budgets_.set_limits(std::move(limits->limits_of));
    if (std::holds_alternative<StopAccepting>(each) && listening_) {
      listening_ = false;
      uv_close(reinterpret_cast<uv_handle_t*>(&listener_), nullptr);
    }
    if (std::holds_alternative<Finish>(each)) finish();
  }
  hand_back_with_groups();
}

void Gateway::take_answer(const Answer& answer) {
  if (outbox_.drained(answer.bytes, limits_.low_water_bytes)) on_drained();
  Connection* connection = find(answer.conn);
  if (connection == nullptr) return;
  if (answer.counted && connection->in_flight > 0) --connection->in_flight;
  if (answer.status == 0 && is_write(answer.ask)) crash_point("answer.before");
  if (std::holds_alternative<HelloReply>(answer.body) && is_crowded(*connection)) {
    Answer marked = answer;
    HelloReply& hello = std::get<HelloReply>(marked.body);
    hello.crowded = true;
    hello.poll_ms = poll_slots_.book(uv_hrtime() / 1'000'000);
    return send(connection, encode_answer(marked, connection->recipient));
  }
  send(connection, encode_answer(answer, connection->recipient));
}

// Each worker gets its own batch, so its encoding can wait too.
void Gateway::take_delivery(const push::Delivery& delivery) {
  const int64_t estimated_bytes = delivery.batch->estimated_bytes;
  for (ConnId id : delivery.to) {
    Connection* connection = find(id);
    if (connection == nullptr) continue;
    const Recipient& recipient = connection->recipient;
    if (recipient.role == Role::kWorker) {
      worker_backlog_.add(id, {nullptr, estimated_bytes, delivery.batch});
      continue;
    }
    backlog_.add(id, {encode(delivery.batch, recipient), estimated_bytes});
    if (recipient.role != Role::kUser) send_backlog(id);
  }
}

std::shared_ptr<const std::string> Gateway::encode(const std::shared_ptr<const push::Batch>& batch,
                                                   const Recipient& recipient) {
  if (encoded_batch_ != batch) {
    encoded_.reset();
    encoded_for_older_.clear();
    encoded_batch_ = batch;
  }
  auto& encoded = recipient.is_older() ? encoded_for_older_[recipient] : encoded_;
  if (encoded == nullptr) {
    encoded = std::make_shared<const std::string>(encode_push(*batch, recipient));
    if (encoded->size() > net::kMaxFrame)
      spdlog::error("an update of {} bytes exceeds the frame size limit; subscribers must resync",
                    encoded->size());
  }
  return encoded;
}

void Gateway::take_close(const CloseConn& order) {
  Connection* connection = find(order.conn);
  if (connection == nullptr) return;
  if (!order.why.empty())
    spdlog::warn("connection {} from {} closed: {}", order.conn, connection->address(), order.why);
  send_backlog(order.conn);
  if (order.flush)
    connection->close_after_flush();
  else
    connection->close();
}

// Handshakes that have begun wait at the front, new ones at the back. Those that have begun go on
// first, then the newest: under overload the oldest clients are about to give up, and serving them in
// order would serve nobody.
bool Gateway::admit_handshake(Connection* connection) {
  if (put_off_.empty() && ++handshakes_ <= kHandshakesATurn) return true;
  put_off_.insert(connection->handshake_begun() ? put_off_.begin() : put_off_.end(),
                  connection->id());
  uv_idle_start(&more_, [](uv_idle_t*) {});
  return false;
}

void Gateway::turn() {
  for (handshakes_ = 0; !put_off_.empty() && handshakes_ < kHandshakesATurn;) {
    const Connection* const front = find(put_off_.front());
    const auto next =
        front == nullptr || front->handshake_begun() ? put_off_.begin() : put_off_.end() - 1;
    Connection* const connection = find(*next);
    put_off_.erase(next);
    if (connection == nullptr) continue;
    ++handshakes_;
    connection->go_on();
  }
  for (const ConnId id : backlog_.next_turn()) send_backlog(id);
  for (const ConnId id : worker_backlog_.next_turn()) send_backlog(id);
  encoded_batch_.reset();
  if (put_off_.empty() && backlog_.empty() && worker_backlog_.empty())
    uv_idle_stop(&more_);
  else
    uv_idle_start(&more_, [](uv_idle_t*) {});
  for (ConnId id : dirty_) {
    Connection* connection = find(id);
    if (connection == nullptr) continue;
    connection->dirty = false;
    connection->flush();
  }
  dirty_.clear();
  if (!inbound_.empty()) {
    inlet_(std::move(inbound_));
    inbound_.clear();
  }
}

void Gateway::finish() {
  if (finishing_) return;
  finishing_ = true;
  if (listening_) uv_close(reinterpret_cast<uv_handle_t*>(&listener_), nullptr);
  listening_ = false;
  for (auto& [id, connection] : connections_) {
    send_backlog(id);
    connection->dirty = false;
    connection->close_after_flush();
  }
  if (http_ != nullptr) http_->close();
  // The sweeper goes on until the last connection is closed; then nothing keeps the loop alive.
  uv_unref(reinterpret_cast<uv_handle_t*>(&sweeper_));
  mailbox_.close();
}

}  // namespace xce::service
