#include "e2e/framework/site_control.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <sstream>

#include "absl/strings/str_cat.h"

namespace xce::e2e {

std::string new_boot_id(const std::string& dir, const std::string& host) {
  std::string path = absl::StrCat(dir, "/boot_id.", host), id;
  std::ifstream("/proc/sys/kernel/random/uuid") >> id;
  std::ofstream(path) << id << "\n";
  return path;
}

SiteControl::SiteControl(Cluster* cluster, Network* network)
    : cluster_(cluster),
      network_(network),
      dir_(open(cluster->dir().c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC)),
      listener_(socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)) {
  // The directory's own path may be too long for a socket.
  const std::string path = absl::StrCat("/proc/", getpid(), "/fd/", dir_.get(), "/control");
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  if (bind(listener_.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) != 0 ||
      listen(listener_.get(), 8) != 0)
    perror(path.c_str());
  setenv("XCE_SITE_CONTROL", address.sun_path, 1);
}

void SiteControl::serve() {
  const UniqueFd client(accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC));
  std::array<char, 256> request{};
  if (!client || recv(client.get(), request.data(), request.size() - 1, 0) <= 0) return;
  const std::string reply = answer(request.data());
  send(client.get(), reply.data(), reply.size(), MSG_NOSIGNAL);
}

std::string SiteControl::answer(const std::string& request) {
  if (request == "primary") return absl::StrCat(cluster_->wait_primary(-1, milliseconds(30000)));
  if (request == "certificate apiserver") {
    const ClientTls tls = cluster_->certificate("apiserver", "api");
    return absl::StrCat(tls.cert, "\n", tls.key);
  }
  if (request == "stop scheduler") {
    cluster_->scheduler(0).kill9();
    return "ok";
  }
  std::string verb, role;
  int i = -1;
  std::istringstream(request) >> verb >> role >> i;
  const bool worker = role == "worker";
  if (i < 0 || i >= (worker ? cluster_->workers() : cluster_->controllers()))
    return "error: there is no such daemon";
  Process& daemon = worker ? cluster_->worker(i) : cluster_->controller(i);
  if (verb == "pid") return absl::StrCat(daemon.pid());
  absl::Status status = absl::InvalidArgumentError(request);
  if (verb == "start") {
    daemon.kill9();
    if (worker) new_boot_id(cluster_->dir(), absl::StrCat("n", i + 1));
    status = worker ? cluster_->start_worker(i) : cluster_->start_controller(i);
  } else if (network_ != nullptr && (verb == "pull" || verb == "plug")) {
    const int host = worker ? cluster_->worker_host(i) : i;
    status = verb == "pull" ? network_->pull(host) : network_->plug(host);
  }
  return status.ok() ? "ok" : "error: " + status.ToString();
}

}  // namespace xce::e2e
