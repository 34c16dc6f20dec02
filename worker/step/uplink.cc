#include "worker/step/uplink.h"

#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

namespace xce::worker {
namespace {

using stream::steady_ms;

constexpr int64_t kDialAgainMs = 200;
constexpr int64_t kAnswerMs = 5000;   // for the machine at one address
constexpr int64_t kGreetMs = 20000;   // for the command there: thousands may greet it at once
constexpr int64_t kListeningLookMs = 1000;  // at gone()
constexpr int64_t kFirstContactMs = 60 * 1000;

}  // namespace

Uplink::Uplink(const stream::Meeting& meeting, uint32_t place, size_t hosts, int64_t patience_ms)
    : context_(net::TlsContext::of_key(meeting.key)),
      place_(place),
      patience_ms_(meeting.hosts_listen ? stream::kOutsidePatienceMs : patience_ms),
      away_since_ms_(steady_ms()),
      link_(stream::window_of(hosts)) {
  if (meeting.hosts_listen) {
    // A new connection replaces the old one, whose end may not have been noticed yet.
    listener_.emplace(tunnel::LinkName(meeting.key, place), context_,
                      [this](std::unique_ptr<stream::Socket> socket) {
                        socket_ = std::move(socket);
                        begin();
                      });
  }
  addrinfo numeric{}, *found = nullptr;
  numeric.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  numeric.ai_socktype = SOCK_STREAM;
  const std::string port = std::to_string(meeting.port);
  for (const std::string& address : meeting.addresses) {
    if (getaddrinfo(address.c_str(), port.c_str(), &numeric, &found) != 0) continue;
    std::memcpy(&addresses_.emplace_back(), found->ai_addr, found->ai_addrlen);
    freeaddrinfo(found);
  }
}

void Uplink::dial() {
  dialed_ms_ = steady_ms();
  if (addresses_.empty()) return lost(EINVAL);
  const sockaddr_storage& to = addresses_[next_];
  const int fd = socket(to.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (fd < 0) return lost(errno);
  socket_ = std::make_unique<stream::Socket>(fd, context_, net::TlsSession::Side::kClient);
  const socklen_t size = to.ss_family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
  if (connect(fd, reinterpret_cast<const sockaddr*>(&to), size) != 0 && errno != EINPROGRESS)
    lost(errno);
}

void Uplink::lost(int error) {
  const int64_t now = steady_ms();
  socket_.reset();
  if (begun_) {
    away_since_ms_ = dial_at_ms_ = now;
    if (listener_ && error == EKEYREJECTED) refused_since_ms_ = now;
  } else {
    refused_since_ms_ = error == ECONNREFUSED ? std::min(refused_since_ms_, now) : INT64_MAX;
    if (!met_) next_ = next_ + 1 < addresses_.size() ? next_ + 1 : 0;
    dial_at_ms_ = next_ == 0 || met_ ? now + kDialAgainMs : now;
  }
  begun_ = false;
}

// A command that is stopped, or very busy, is waited for where it once was: its machine answers.
// Elsewhere another program may have that port.
bool Uplink::gone(int64_t now_ms) const {
  if (begun_ || (met_ && socket_ != nullptr && socket_->reached())) return false;
  return now_ms - away_since_ms_ > (met_ ? patience_ms_ : kFirstContactMs) ||
         now_ms - stream::kRefusedMs > refused_since_ms_;
}

void Uplink::close_at_exit() {
  if (socket_ != nullptr) (void)fcntl(socket_->fd(), F_DUPFD_CLOEXEC, 0);
}

void Uplink::dial_if_due(stream::Turn* turn) {
  const int64_t now = steady_ms();
  const bool waits = socket_ != nullptr && !begun_ && !(met_ && socket_->reached());
  if (waits && now - dialed_ms_ >= (socket_->reached() ? kGreetMs : kAnswerMs)) lost(ETIMEDOUT);
  if (socket_ == nullptr && now >= dial_at_ms_) dial();
  if (!begun_) turn->until(socket_ == nullptr ? dial_at_ms_ : now + kAnswerMs);
}

void Uplink::join(stream::Turn* turn, std::vector<std::string>* messages) {
  if (!listener_) dial_if_due(turn);
  if (socket_ != nullptr) {
    if (begun_ && !socket_->has_output()) socket_->write(link_.take_output());
    turn->add(socket_->fd(), socket_->events(), [this, messages] { move(messages); });
  }
  if (!listener_) return;
  listener_->join(turn);  // last, because it replaces the socket
  if (!begun_) turn->until(steady_ms() + kListeningLookMs);
}

void Uplink::begin() {
  begun_ = met_ = true;
  refused_since_ms_ = INT64_MAX;
  socket_->write({reinterpret_cast<const char*>(&place_), sizeof place_});
  link_.connected();
}

void Uplink::move(std::vector<std::string>* messages) {
  std::string received;
  const int error = socket_->move(&received);
  if (!begun_ && socket_->established()) begin();
  const bool ours = received.empty() || link_.feed(received, messages).ok();
  if (error != 0 || !ours) lost(error != 0 ? error : EPROTO);
}

}  // namespace xce::worker
