#include "cli/commands/outside/local_port.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "frontend/session/terminal.h"
#include "submission/layout/port_argument.h"

namespace xce::cli {

absl::StatusOr<LocalPort> LocalPort::open(uint16_t port) {
  UniqueFd fd(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  const int yes = 1;
  setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  sockaddr_in address{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
  auto* const name = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof address;
  if (bind(fd.get(), name, size) != 0 || listen(fd.get(), SOMAXCONN) != 0 ||
      getsockname(fd.get(), name, &size) != 0)
    return absl::InvalidArgumentError(absl::StrCat("cannot listen on port ", port,
                                                   " of this machine: ", std::strerror(errno),
                                                   "; --port 0 chooses a free one"));
  return LocalPort(std::move(fd), ntohs(address.sin_port));
}

absl::Status LocalPort::forward_to(const Job& job, bool quiet, TaskRun* run) const {
  const uint16_t remote = job.attempts->port;
  if (remote == 0)
    return absl::FailedPreconditionError(
        absl::StrCat("job ", job.id, " has no port; it must be running, with --free-port"));
  JobBody body = *run->step.body;
  expand_port(remote, &body.args);
  std::vector<std::string> env = body.env;
  env.push_back(absl::StrCat("PORT=", remote));
  body.env = std::move(env);
  run->step.body = std::make_shared<const JobBody>(std::move(body));
  run->forward_from = listener_.get();
  run->forward_to = remote;
  if (!quiet)
    complain(absl::StrCat("job ", job.id, " is at http://127.0.0.1:", port_, "/ (port ", remote,
                          " on its host)"));
  return absl::OkStatus();
}

}  // namespace xce::cli
