#include "worker/shepherd/free_port.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/random.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <system_error>
#include <utility>

namespace xce::worker {
namespace {

constexpr size_t kMaxProofs = 4096;  // an API server needs one per start
constexpr int kQuestionWithinS = 5;

// On every address of the host, in both families where it has both. Empty if the port is in use.
UniqueFd bind_port(uint16_t port) {
  constexpr int kType = SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK;
  const auto bound = [](UniqueFd fd, const auto& address) {
    if (bind(fd.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
      fd.reset();
    return fd;
  };
  if (UniqueFd both(socket(AF_INET6, kType, 0)); both) {
    const int off = 0;
    setsockopt(both.get(), IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
    return bound(std::move(both), sockaddr_in6{AF_INET6, htons(port), 0, {}, 0});
  }
  return bound(UniqueFd(socket(AF_INET, kType, 0)), sockaddr_in{AF_INET, htons(port), {}, {}});
}

struct PortListener {
  uid_t user = 0;
  std::string inode;
};

// The kernel lists listeners before all other sockets, of which there may be very many.
std::vector<PortListener> listeners_on(uint16_t port) {
  std::vector<PortListener> found;
  for (const char* const path : {"/proc/self/net/tcp", "/proc/self/net/tcp6"}) {
    std::ifstream table(path);
    std::string line, local, state, other;
    for (std::getline(table, line); std::getline(table, line);) {
      PortListener one;
      std::istringstream(line) >> other >> local >> other >> state >> other >> other >> other >>
          one.user >> other >> one.inode;
      if (state != "0A") break;
      if (std::strtoul(&local[local.find(':') + 1], nullptr, 16) == port)
        found.push_back(std::move(one));
    }
  }
  return found;
}

bool has_socket_open(pid_t process, const std::string& inode) {
  std::error_code error, closed;
  for (std::filesystem::directory_iterator it("/proc/" + std::to_string(process) + "/fd", error),
       end;
       it != end; it.increment(error)) {
    if (std::filesystem::read_symlink(it->path(), closed) == "socket:[" + inode + "]") return true;
  }
  return false;
}

}  // namespace

FreePort FreePort::claim() {
  constexpr uint32_t kPorts = kLastFreePort - kFirstFreePort + 1;
  uint16_t first = 0;
  FreePort claimed;
  if (getrandom(&first, sizeof first, 0) < 0) return claimed;
  for (uint32_t tried = 0; tried < kPorts; ++tried) {
    const auto port = static_cast<uint16_t>(kFirstFreePort + (first + tried) % kPorts);
    UniqueFd witness = bind_port(port + kWitnessOffset);
    if (!witness || !bind_port(port)) continue;
    // A connection is then accepted only with its question, so nobody can keep the shepherd waiting.
    setsockopt(witness.get(), IPPROTO_TCP, TCP_DEFER_ACCEPT, &kQuestionWithinS, sizeof(int));
    if (listen(witness.get(), SOMAXCONN) != 0) continue;
    claimed.number_ = port;
    claimed.witness_ = std::move(witness);
    break;
  }
  return claimed;
}

void FreePort::answer(uid_t user, const std::function<std::vector<pid_t>()>& processes) {
  const UniqueFd asker(accept4(fd(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
  Bytes question{}, proof{};
  if (recv(asker.get(), question.data(), question.size(), 0) != ssize_t{kQuestionBytes}) return;
  const auto is_own = [&](const PortListener& listener) {
    if (listener.user == user) return true;
    const std::vector<pid_t> all = processes();
    return std::any_of(all.begin(), all.end(),
                       [&](pid_t process) { return has_socket_open(process, listener.inode); });
  };
  const std::vector<PortListener> listeners = listeners_on(number_);
  if (listeners.empty() || !std::all_of(listeners.begin(), listeners.end(), is_own)) return;
  if (proofs_.count(question) == 0 &&
      (proofs_.size() == kMaxProofs || getrandom(proof.data(), proof.size(), 0) < 0))
    return;
  proof = proofs_.try_emplace(question, proof).first->second;
  send(asker.get(), proof.data(), proof.size(), MSG_NOSIGNAL);
}

}  // namespace xce::worker
