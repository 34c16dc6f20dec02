#include "frontend/launch/task_hub.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/base/status_macros.h"
#include "common/net/own_address.h"
#include "frontend/session/terminal.h"
#include "model/tunnel/link.h"

namespace xce::cli {
namespace {

constexpr size_t kKeyBytes = 32;
constexpr size_t kMaxAddresses = 8;
constexpr size_t kMaxCallers = 1000;      // beside one a host
constexpr int64_t kNoticeEveryMs = 60 * 1000;
constexpr int64_t kCallerMs = 60 * 1000;  // to say who they are

bool is_loopback(const std::string& address) {
  return absl::StartsWith(address, "127.") || address == "::1";
}

}  // namespace

TaskHub::TaskHub(size_t hosts) {
  hosts_.reserve(hosts);
  for (size_t i = 0; i < hosts; ++i) hosts_.emplace_back(stream::window_of(hosts));
}

TaskHub::~TaskHub() {
  if (fd_ >= 0) close(fd_);
}

absl::StatusOr<std::unique_ptr<TaskHub>> TaskHub::with_new_key(size_t hosts) {
  rlimit files{};  // one a host, and those of the tasks' output
  if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
    files.rlim_cur = files.rlim_max;
    setrlimit(RLIMIT_NOFILE, &files);
  }
  std::unique_ptr<TaskHub> hub(new TaskHub(hosts));
  std::string& key = hub->meeting_.key;
  key.resize(kKeyBytes);
  if (getrandom(key.data(), key.size(), 0) != static_cast<ssize_t>(key.size()))
    return absl::InternalError("cannot get random numbers from the kernel");
  hub->context_ = net::TlsContext::of_key(key);
  return hub;
}

absl::StatusOr<std::unique_ptr<TaskHub>> TaskHub::open_outside(size_t hosts) {
  ASSIGN_OR_RETURN(std::unique_ptr<TaskHub> hub, with_new_key(hosts));
  hub->meeting_.hosts_listen = true;
  return hub;
}

absl::StatusOr<std::unique_ptr<TaskHub>> TaskHub::open(size_t hosts, Ports ports,
                                                       const std::string& towards) {
  ASSIGN_OR_RETURN(std::unique_ptr<TaskHub> hub, with_new_key(hosts));
  const absl::Status listens = hub->listen(ports);
  if (!listens.ok()) return listens;
  hub->find_addresses(towards);
  return hub;
}

absl::Status TaskHub::listen(Ports ports) {
  const uint32_t count = ports.last - ports.first + 1;
  const uint32_t begin = static_cast<uint32_t>(getpid()) % count;  // commands rarely collide
  for (uint32_t i = 0; i < count && fd_ < 0; ++i)
    fd_ = stream::open_listener(static_cast<uint16_t>(ports.first + (begin + i) % count));
  sockaddr_storage bound{};
  socklen_t size = sizeof bound;
  if (fd_ < 0 || getsockname(fd_, reinterpret_cast<sockaddr*>(&bound), &size) != 0)
    return absl::UnavailableError(absl::StrCat(
        "cannot open a port for the step's hosts to connect to: ", std::strerror(errno),
        ports.first == 0 ? "" : "; check the step_ports setting in xce.toml"));
  meeting_.port =
      ntohs(bound.ss_family == AF_INET6 ? reinterpret_cast<sockaddr_in6*>(&bound)->sin6_port
                                        : reinterpret_cast<sockaddr_in*>(&bound)->sin_port);
  return absl::OkStatus();
}

// Loopback last: it serves where all hosts are this machine.
void TaskHub::find_addresses(const std::string& towards) {
  std::vector<std::string>& out = meeting_.addresses;
  const auto add = [&out](const std::string& address) {
    if (!address.empty() && !is_loopback(address) && out.size() + 1 < kMaxAddresses &&
        std::find(out.begin(), out.end(), address) == out.end())
      out.push_back(address);
  };
  add(net::own_address(towards));
  ifaddrs* all = nullptr;
  if (getifaddrs(&all) == 0) {
    for (const ifaddrs* one = all; one != nullptr; one = one->ifa_next)
      if (one->ifa_addr != nullptr && (one->ifa_flags & IFF_UP) != 0)
        add(net::address_text(one->ifa_addr));
    freeifaddrs(all);
  }
  out.push_back("127.0.0.1");
}

void TaskHub::reach(uint32_t place, const std::string& host) {
  if (!meeting_.hosts_listen || hosts_[place].dialer != nullptr) return;
  const tunnel::LinkName name(meeting_.key, place);
  hosts_[place].dialer = std::make_unique<LinkDialer>(
      name.request(host, name.step_ports()),
      [this, place](UniqueFd fd) { add_caller(fd.release(), &hosts_[place]); });
}

void TaskHub::leave(uint32_t place) { hosts_[place].dialer.reset(); }

absl::Status TaskHub::refusal() const {
  for (const Host& host : hosts_)
    if (host.dialer != nullptr && !host.dialer->failure().ok() &&
        !absl::IsUnavailable(host.dialer->failure()))
      return host.dialer->failure();
  return absl::OkStatus();
}

void TaskHub::join_dialers(stream::Turn* turn) {
  std::set<const Host*> calling;
  for (const auto& caller : callers_) calling.insert(caller->dialed);
  for (Host& host : hosts_) {
    if (host.dialer == nullptr || host.socket != nullptr || calling.count(&host) != 0) continue;
    host.dialer->join(turn);
    if (!host.dialer->take_outage() || stream::steady_ms() < next_notice_ms_) continue;
    next_notice_ms_ = stream::steady_ms() + kNoticeEveryMs;
    complain(absl::StrCat("still trying: ", host.dialer->failure().message()));
  }
}

std::string TaskHub::unreached_text() const {
  if (meeting_.hosts_listen)
    return absl::StrCat("was not reached through the API server, which needs a worker of 0.8 or ",
                        "later and the host's ports ", tunnel::kFirstStepPort, "-",
                        tunnel::kLastStepPort);
  return absl::StrCat("could not connect to this command, at port ", meeting_.port, " of ",
                      absl::StrJoin(meeting_.addresses, " or "),
                      "; run the command on a machine that the hosts can reach, or open the "
                      "firewall for the step_ports of xce.toml");
}

void TaskHub::send_all(const stream::Link::Message& message) {
  for (Host& host : hosts_) host.link.send(message);
}

bool TaskHub::full() const {
  return std::any_of(hosts_.begin(), hosts_.end(),
                     [](const Host& host) { return host.link.full(); });
}

void TaskHub::hold(bool held) {
  for (Host& host : hosts_) host.link.hold(held);
}

void TaskHub::add_caller(int fd, const Host* dialed) {
  callers_.push_back(std::make_unique<Caller>(
      Caller{std::make_unique<stream::Socket>(fd, context_, net::TlsSession::Side::kServer), "",
             stream::steady_ms(), dialed}));
}

void TaskHub::accept_all() {
  for (int fd; (fd = accept4(fd_, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK)) >= 0;) {
    if (callers_.size() >= hosts_.size() + kMaxCallers) {
      close(fd);
      continue;
    }
    add_caller(fd, nullptr);
  }
}

void TaskHub::feed(uint32_t place, std::string_view bytes, const Hear& each) {
  Host& host = hosts_[place];
  std::vector<std::string> messages;
  if (!host.link.feed(bytes, &messages).ok()) host.socket.reset();
  for (const std::string& text : messages)
    if (auto message = stream::decode(text)) each(place, *std::move(message));
}

// Its first four bytes name the host. A new connection takes the place of an old one, whose end may
// not have been noticed yet.
void TaskHub::hear_caller(Caller* caller, const Hear& each) {
  uint32_t place = 0;
  const int error = caller->socket->move(&caller->said);
  if (caller->said.size() < sizeof place) {
    if (error != 0) caller->socket.reset();
    return;
  }
  std::memcpy(&place, caller->said.data(), sizeof place);
  std::unique_ptr<stream::Socket> socket = std::move(caller->socket);
  if (place >= hosts_.size()) return;
  Host& host = hosts_[place];
  host.socket = std::move(socket);
  host.met = true;
  host.link.connected();
  feed(place, std::string_view(caller->said).substr(sizeof place), each);
  if (error != 0) host.socket.reset();
}

void TaskHub::hear_host(uint32_t place, const Hear& each) {
  std::string received;
  const int error = hosts_[place].socket->move(&received);
  feed(place, received, each);
  if (error != 0) hosts_[place].socket.reset();
}

void TaskHub::join(stream::Turn* turn, const Hear& each) {
  const int64_t oldest_ms = stream::steady_ms() - kCallerMs;
  const auto is_over = [&](const std::unique_ptr<Caller>& caller) {
    return caller->socket == nullptr || caller->since_ms < oldest_ms;
  };
  callers_.erase(std::remove_if(callers_.begin(), callers_.end(), is_over), callers_.end());
  turn->add(fd_, POLLIN, [this] { accept_all(); });
  if (meeting_.hosts_listen) join_dialers(turn);
  for (const auto& caller : callers_)
    turn->add(caller->socket->fd(), caller->socket->events(),
              [this, one = caller.get(), &each] { hear_caller(one, each); });
  for (uint32_t place = 0; place < hosts_.size(); ++place) {
    Host& host = hosts_[place];
    if (host.socket == nullptr) continue;
    if (!host.socket->has_output()) host.socket->write(host.link.take_output());
    turn->add(host.socket->fd(), host.socket->events(),
              [this, place, &each, fd = host.socket->fd()] {
                if (hosts_[place].socket && hosts_[place].socket->fd() == fd)
                  hear_host(place, each);
              });
  }
}

}  // namespace xce::cli
