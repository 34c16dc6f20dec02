#include "worker/shepherd/idle_queue.h"

#include <poll.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <cstring>
#include <utility>
#include <vector>

namespace xce::worker {
namespace {

// A message with room for one descriptor.
struct Envelope {
  Envelope(char* text, size_t size) : bytes{text, size} {
    header.msg_iov = &bytes;
    header.msg_iovlen = 1;
    header.msg_control = control;
    header.msg_controllen = sizeof control;
  }

  iovec bytes;
  alignas(cmsghdr) char control[CMSG_SPACE(sizeof(int))] = {};
  msghdr header = {};
};

bool send_with_descriptor(int socket, std::string text, int fd) {
  Envelope envelope(text.data(), text.size());
  cmsghdr* const rights = CMSG_FIRSTHDR(&envelope.header);
  rights->cmsg_level = SOL_SOCKET;
  rights->cmsg_type = SCM_RIGHTS;
  rights->cmsg_len = CMSG_LEN(sizeof fd);
  std::memcpy(CMSG_DATA(rights), &fd, sizeof fd);
  return sendmsg(socket, &envelope.header, MSG_DONTWAIT | MSG_NOSIGNAL) > 0;
}

// Returns an empty object if no message is there.
UniqueFd receive_with_descriptor(int socket, std::string* text) {
  char buffer[256];
  Envelope envelope(buffer, sizeof buffer);
  const ssize_t size = recvmsg(socket, &envelope.header, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
  const cmsghdr* const rights = size > 0 ? CMSG_FIRSTHDR(&envelope.header) : nullptr;
  if (rights == nullptr) return {};
  int fd = -1;
  std::memcpy(&fd, CMSG_DATA(rights), sizeof fd);
  text->assign(buffer, static_cast<size_t>(size));
  return UniqueFd(fd);
}

bool make_socket_pair(UniqueFd* first, UniqueFd* second) {
  int fds[2];
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fds) != 0) return false;
  first->reset(fds[0]);
  second->reset(fds[1]);
  return true;
}

}  // namespace

IdleQueue::IdleQueue() { make_socket_pair(&entrance_, &exit_); }

IdleQueue::~IdleQueue() {
  std::vector<pid_t> idle;
  // Closing a shepherd's socket ends its wait.
  for (std::string pid; receive_with_descriptor(exit_.get(), &pid);)
    idle.push_back(static_cast<pid_t>(std::strtol(pid.c_str(), nullptr, 10)));
  exit_.reset();
  int left_ms = 500;
  for (const pid_t pid : idle)
    while (waitpid(pid, nullptr, WNOHANG) == 0 && left_ms-- > 0) usleep(1000);
}

pid_t IdleQueue::assign(const std::string& dir_name, int status_fd) {
  std::string pid;
  while (const UniqueFd shepherd = receive_with_descriptor(exit_.get(), &pid)) {
    if (send_with_descriptor(shepherd.get(), dir_name, status_fd))
      return static_cast<pid_t>(std::strtol(pid.c_str(), nullptr, 10));
  }
  return 0;
}

std::optional<Assignment> wait_for_assignment(int entrance, int timeout_ms) {
  UniqueFd own, launchers;
  if (!make_socket_pair(&own, &launchers) ||
      !send_with_descriptor(entrance, std::to_string(getpid()), launchers.get()))
    return std::nullopt;
  launchers.reset();
  pollfd answer = {own.get(), POLLIN, 0};
  // After the shutdown, an assignment has either arrived or fails in the launcher.
  if (poll(&answer, 1, timeout_ms) <= 0) shutdown(own.get(), SHUT_RD);
  Assignment next;
  next.status = receive_with_descriptor(own.get(), &next.dir_name);
  if (!next.status) return std::nullopt;
  return next;
}

}  // namespace xce::worker
