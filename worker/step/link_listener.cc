#include "worker/step/link_listener.h"

#include <sys/socket.h>

#include <string>
#include <utility>

#include "common/net/exchange.h"

namespace xce::worker {
namespace {

constexpr size_t kMaxCallers = 64;  // then the oldest is closed
constexpr int64_t kListenAgainMs = 200;

}  // namespace

LinkListener::LinkListener(tunnel::LinkName name, std::shared_ptr<const net::TlsContext> context,
                           Take take)
    : name_(name), context_(std::move(context)), take_(std::move(take)) {}

void LinkListener::accept_one() {
  UniqueFd fd(accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
  if (!fd || !net::send_line(fd.get(), name_.greeting())) return;
  // The host is the client of TLS, whichever end has dialed.
  callers_.push_back(
      std::make_unique<stream::Socket>(fd.release(), context_, net::TlsSession::Side::kClient));
}

void LinkListener::shake_hands(std::unique_ptr<stream::Socket>* caller) {
  std::string received;
  if ((*caller)->move(&received) != 0 || !received.empty())
    caller->reset();
  else if ((*caller)->established())
    take_(std::move(*caller));
}

void LinkListener::join(stream::Turn* turn) {
  if (!listener_)
    for (const uint16_t port : name_.step_ports())
      if (!listener_) listener_.reset(stream::open_listener(port));
  if (!listener_) turn->until(stream::steady_ms() + kListenAgainMs);
  callers_.remove(nullptr);
  if (callers_.size() > kMaxCallers) callers_.pop_front();
  turn->add(listener_.get(), POLLIN, [this] { accept_one(); });
  for (std::unique_ptr<stream::Socket>& caller : callers_)
    turn->add(caller->fd(), caller->events(), [this, &caller] { shake_hands(&caller); });
}

}  // namespace xce::worker
