#include "model/tunnel/stream.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstddef>
#include <cstring>
#include <fstream>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "common/base/argv.h"
#include "common/base/status_macros.h"
#include "common/net/exchange.h"

extern char** environ;  // POSIX

namespace xce::tunnel {
namespace {

constexpr size_t kMaxAnswerBytes = size_t{16} * 1024;
constexpr int kCertifyMs = 15'000;
constexpr std::chrono::milliseconds kCertifyPause(200);
constexpr char kNoAnswer[] = "the API server does not answer";
constexpr int kListenerFd = 3;  // of xce_tunnel

absl::Status unreachable(const char* what) {
  return absl::UnavailableError(absl::StrCat("cannot ", what, " xce_tunnel: ", strerror(errno)));
}

// A name in the abstract namespace, which works on any file system and is freed with its listener.
struct SocketName {
  sockaddr_un address{AF_UNIX, {}};
  socklen_t size = 0;
  const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&address); }
};

absl::StatusOr<SocketName> socket_name_in(const std::string& folder) {
  std::string text;
  if (std::ifstream file(folder + "/socket"); !std::getline(file, text))
    return absl::UnauthenticatedError("you have logged out; run 'xce login URL'");
  SocketName name;
  const size_t copied = text.copy(name.address.sun_path + 1, sizeof name.address.sun_path - 1);
  name.size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + copied);
  return name;
}

// The process that gets the name starts the program, and others' connections queue meanwhile. The
// shell exits at once, so that the caller is left with no child.
absl::Status start_program(const std::string& folder, const SocketName& name) {
  const UniqueFd made(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const UniqueFd listener(fcntl(made.get(), F_DUPFD_CLOEXEC, kListenerFd + 1));
  const std::string program = folder + "/xce_tunnel";
  if (access(program.c_str(), X_OK) != 0)
    return absl::FailedPreconditionError(
        absl::StrCat("cannot run ", program, ": ", strerror(errno), "; run 'xce login URL' again"));
  if (bind(listener.get(), name.get(), name.size) != 0 || listen(listener.get(), SOMAXCONN) != 0)
    return errno == EADDRINUSE ? absl::OkStatus() : unreachable("start");
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, listener.get(), kListenerFd);
  for (const int fd : {0, 1, 2})
    posix_spawn_file_actions_addopen(&actions, fd, "/dev/null", O_RDWR, 0);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  sigset_t none;
  sigemptyset(&none);
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGMASK);
  std::vector<std::string> words = {"sh", "-c", R"(cd /; "$0" serve "$1" &)", program, folder};
  pid_t shell = 0;
  const int error =
      posix_spawn(&shell, "/bin/sh", &actions, &attributes, argv_of(&words).data(), environ);
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&actions);
  errno = error;
  if (error != 0) return unreachable("start");
  while (waitpid(shell, nullptr, 0) < 0 && errno == EINTR) continue;
  return absl::OkStatus();
}

absl::StatusOr<std::string> ask(const std::string& folder, const std::string& request,
                                net::Deadline until) {
  ASSIGN_OR_RETURN(const UniqueFd fd, open_stream(folder, request));
  return await_answer(fd.get(), until);
}

}  // namespace

absl::StatusOr<UniqueFd> open_stream(const std::string& folder, const std::string& request) {
  ASSIGN_OR_RETURN(const SocketName name, socket_name_in(folder));
  UniqueFd fd(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (connect(fd.get(), name.get(), name.size) != 0) {
    if (errno != ECONNREFUSED) return unreachable("reach");
    RETURN_IF_ERROR(start_program(folder, name));
    if (connect(fd.get(), name.get(), name.size) != 0) return unreachable("reach");
  }
  ucred peer{};
  socklen_t size = sizeof peer;
  if (getsockopt(fd.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0 || peer.uid != geteuid())
    return absl::PermissionDeniedError(
        "another user's process has the socket of xce_tunnel; run 'xce login URL' again");
  if (!net::send_line(fd.get(), request)) return unreachable("reach");
  return fd;
}

absl::StatusOr<std::string> parse_answer(absl::string_view line) {
  if (absl::ConsumePrefix(&line, "ok ")) return std::string(line);
  if (absl::ConsumePrefix(&line, "denied ")) return absl::PermissionDeniedError(line);
  return absl::UnavailableError(absl::StripPrefix(line, "retry "));
}

std::optional<absl::StatusOr<std::string>> read_answer(int fd, std::string* line) {
  char bytes[4096];
  const ssize_t peeked = recv(fd, bytes, sizeof bytes, MSG_PEEK | MSG_DONTWAIT);
  if (peeked < 0 && (errno == EAGAIN || errno == EINTR)) return std::nullopt;
  if (peeked <= 0 || line->size() > kMaxAnswerBytes)
    return absl::UnavailableError("the connection to the API server was lost");
  const size_t end = absl::string_view(bytes, static_cast<size_t>(peeked)).find('\n');
  const bool is_complete = end != absl::string_view::npos;
  const size_t size = is_complete ? end : static_cast<size_t>(peeked);
  if (recv(fd, bytes, size + (is_complete ? 1 : 0), MSG_DONTWAIT) < 0) return unreachable("read");
  line->append(bytes, size);
  if (!is_complete) return std::nullopt;
  return parse_answer(*line);
}

absl::StatusOr<std::string> await_answer(int fd, net::Deadline until) {
  for (std::string line; net::wait_ready(fd, POLLIN, until);)
    if (auto answer = read_answer(fd, &line)) return *answer;
  return absl::UnavailableError(kNoAnswer);
}

absl::StatusOr<std::string> certify(const std::string& folder, const std::string& open_key) {
  const net::Deadline until = net::deadline_in(kCertifyMs);
  const std::string request = "certify " + absl::Base64Escape(open_key);
  absl::StatusOr<std::string> answer = ask(folder, request, until);
  while (absl::IsUnavailable(answer.status()) && net::deadline_in(0) + kCertifyPause < until) {
    std::this_thread::sleep_for(kCertifyPause);
    absl::StatusOr<std::string> next = ask(folder, request, until);
    if (next.status().message() != kNoAnswer) answer = std::move(next);  // which says less
  }
  RETURN_IF_ERROR(answer.status());
  std::string chain;
  if (!absl::Base64Unescape(*answer, &chain))
    return absl::InternalError("the API server has sent an invalid certificate");
  return chain;
}

}  // namespace xce::tunnel
