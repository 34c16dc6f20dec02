// xce_files: an end of a file stream (model/files/protocol.h). It is a program of its own, so that
// it can have a user's rights, and so that no command needs to load libarchive.
//
//   xce_files serve                              started by a worker, with a listening socket
//   xce_files get|put DIRECTORY FROM TO LABEL    started by `xce cp`, with a connected one
//
// DIRECTORY is the job's. LABEL is that of the progress bar, or empty for none. The settings of a
// copy are the stream's key in hexadecimal, and is_new.
#include <grp.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <csignal>
#include <iostream>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "common/base/status_macros.h"
#include "common/net/exchange.h"
#include "model/files/channel.h"
#include "model/tunnel/link.h"
#include "worker/files/archive.h"
#include "worker/files/progress_bar.h"
#include "worker/files/server.h"

namespace xce::files {
namespace {

constexpr int kGreetMs = 10'000;
constexpr int kAwaitedMs = 20'000;

Fields read_settings() {
  std::string bytes(kMaxFrameBytes, '\0');
  const ssize_t size = read(STDIN_FILENO, bytes.data(), bytes.size());
  bytes.resize(size < 0 ? 0 : static_cast<size_t>(size));
  return Fields::decode(bytes);
}

// This process is outside the limits of all jobs, so its user must not be able to take it over: it
// is not dumpable, and starts no other program.
bool become_user(const Fields& settings) {
  if (settings.all.size() > kServeUid) {
    std::vector<gid_t> groups;
    for (size_t i = kServeGroups; i < settings.all.size(); ++i)
      groups.push_back(static_cast<gid_t>(settings.number(i)));
    if (setgroups(groups.size(), groups.data()) != 0 ||
        setgid(static_cast<gid_t>(settings.number(kServeGid))) != 0 ||
        setuid(static_cast<uid_t>(settings.number(kServeUid))) != 0)
      return false;
  }
  umask(022);
  return prctl(PR_SET_DUMPABLE, 0) == 0 && chdir("/") == 0;
}

int run_server() {
  const Fields settings = read_settings();
  const std::string key = absl::HexStringToBytes(settings.text(kServeKey));
  if (key.size() != kKeyBytes || settings.all.size() < kServeUid || !become_user(settings)) {
    std::cerr << "xce_files: cannot start with the user's rights\n";
    return 1;
  }
  UniqueFd listener(kSocketFd);
  const auto end = std::chrono::steady_clock::now() + std::chrono::milliseconds(kAwaitedMs);
  while (std::chrono::steady_clock::now() < end) {
    std::array<pollfd, 2> fds{{{listener.get(), POLLIN, 0}, {STDIN_FILENO, 0, 0}}};
    if (poll(fds.data(), fds.size(), kAwaitedMs) <= 0 || fds[1].revents != 0) break;
    UniqueFd socket(accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC));
    if (!socket || !net::send_line(socket.get(), tunnel::LinkName(key, 0).greeting())) continue;
    Channel channel(std::move(socket), key, net::TlsSession::Side::kServer);
    if (!channel.greet(kGreetMs).ok()) continue;
    listener.reset();
    serve(&channel,
          {settings.text(kServeCaller), settings.text(kServeHome), settings.text(kServeUploadDir),
           settings.number(kServeUploadBytes), settings.number(kServeUploadDays), STDIN_FILENO});
    break;
  }
  return 0;
}

struct Copy {
  std::string directory, from, to, label;
  bool is_new = false;  // `to` did not exist before the first try
};

absl::Status get(Channel* channel, Copy& copy) {
  copy.is_new = copy.is_new || access(copy.to.c_str(), F_OK) != 0;
  ASSIGN_OR_RETURN(
      const Fields size,
      channel->ask(Kind::kPack, Fields::of(copy.directory, copy.from, copy.label.empty() ? 0 : 1)));
  ProgressBar bar(copy.label, size.number(0));
  RETURN_IF_ERROR(unpack(copy.to, copy.is_new, name_in_archive(copy.from), [&] {
    absl::StatusOr<std::string_view> piece = channel->receive_data();
    if (piece.ok()) bar.add(piece->size());
    return piece;
  }));
  bar.finish();
  return absl::OkStatus();
}

absl::Status put(Channel* channel, Copy& copy) {
  ProgressBar bar(copy.label, copy.label.empty() ? 0 : archive_size({copy.from}));
  const Fields request =
      Fields::of(copy.directory, copy.to, name_in_archive(copy.from), copy.is_new ? 1 : 0);
  ASSIGN_OR_RETURN(const Fields target, channel->ask(Kind::kUnpack, request));
  copy.is_new = target.number(0) != 0;
  RETURN_IF_ERROR(pack({copy.from}, [&](std::string_view piece) {
    bar.add(piece.size());
    return channel->send_data(piece);
  }));
  RETURN_IF_ERROR(channel->end_body());
  RETURN_IF_ERROR(channel->answer().status());
  bar.finish();
  return absl::OkStatus();
}

int run_copy(bool gets, Copy copy) {
  // The copy then fails as it does without a connection, and removes its partial file.
  for (const int number : {SIGINT, SIGTERM, SIGHUP})
    (void)std::signal(number, [](int) { shutdown(kSocketFd, SHUT_RDWR); });
  prctl(PR_SET_PDEATHSIG, SIGTERM);
  const Fields settings = read_settings();
  copy.is_new = settings.number(1) != 0;
  Channel channel(UniqueFd(kSocketFd), absl::HexStringToBytes(settings.text(0)),
                  net::TlsSession::Side::kClient);
  absl::Status status = channel.greet(kGreetMs);
  if (status.ok()) status = gets ? get(&channel, copy) : put(&channel, copy);
  if (status.ok()) return 0;
  std::cout << status.message();
  if (absl::IsUnavailable(status)) return copy.is_new ? kCopyOfNewDisconnected : kCopyDisconnected;
  return absl::IsNotFound(status) ? kCopyNotFound : kCopyFailed;
}

}  // namespace
}  // namespace xce::files

int main(int argc, char** argv) {
  const std::vector<std::string> args(argv + 1, argv + argc);
  if (args.size() == 1 && args[0] == "serve") return xce::files::run_server();
  if (args.size() == 5 && (args[0] == "get" || args[0] == "put"))
    return xce::files::run_copy(args[0] == "get", {args[1], args[2], args[3], args[4]});
  std::cerr << "xce_files is started by xcecd and by 'xce cp'\n";
  return 2;
}
