#include "worker/agent/file_streams.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
#include <xce/errnox.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "model/codes/files.h"
#include "model/files/child.h"
#include "model/files/content.h"
#include "model/files/protocol.h"
#include "model/stream/messages.h"
#include "model/stream/socket.h"
#include "worker/agent/clock.h"

namespace xce::worker {
namespace {

constexpr size_t kMaxStreams = 512;
constexpr int64_t kMaxStreamsPerUser = 64;
constexpr int64_t kReapMs = 200;
constexpr int64_t kQuickestWatchMs = 2, kSlowestWatchMs = 20;  // a short job's end is near

uint16_t port_of_listener(int listener) {
  sockaddr_in6 address{};  // an IPv4 address has its port in the same place
  socklen_t size = sizeof address;
  getsockname(listener, reinterpret_cast<sockaddr*>(&address), &size);
  return ntohs(address.sin6_port);
}

OutputChunk stream_refusal(const OutputQuery& query, int status, CodedText why) {
  OutputChunk chunk;
  chunk.query_id = query.query_id;
  chunk.status = status;
  chunk.message = std::move(why);
  return chunk;
}

}  // namespace

FileStreams::FileStreams(Options options)
    : options_(std::move(options)), watcher_([this] { watch(); }) {}

// Each process exits when its control socket closes.
FileStreams::~FileStreams() {
  {
    const absl::MutexLock lock(&mutex_);
    stopping_ = true;
    changed_.Signal();
  }
  watcher_.join();
}

CodedText FileStreams::add_user(const OutputQuery& query,
                                std::vector<std::string>* settings) const {
  const JobSettings& jobs = options_.jobs;
  if (!jobs.only_user.empty() && jobs.only_user != query.user)
    return code::kStreamFailedOnHost(options_.host, "it serves only " + jobs.only_user);
  std::optional<UserOnHost> user = jobs.all_as;
  if (jobs.submitters != nullptr) {
    const absl::StatusOr<UserOnHost> found = jobs.submitters->wait(query.uid, query.gid);
    if (!found.ok()) return code::kStreamFailedOnHost(options_.host, found.status().message());
    JobSpec spec;
    spec.user = query.user;
    spec.uid = query.uid;
    spec.gid = query.gid;
    if (CodedText why = refusal(jobs, options_.host, spec, *found); !why.empty()) return why;
    user = *found;
  }
  if (!user) {
    const char* const home = std::getenv("HOME");
    (*settings)[files::kServeHome] =
        home != nullptr ? home : look_up_user(geteuid(), getegid()).value_or(UserOnHost()).home;
    return {};
  }
  (*settings)[files::kServeHome] = user->home;
  settings->push_back(absl::StrCat(user->uid));
  settings->push_back(absl::StrCat(user->gid));
  for (const uint32_t group : user->groups) settings->push_back(absl::StrCat(group));
  return {};
}

OutputChunk FileStreams::open(const OutputQuery& query) {
  const auto failed = [&](const absl::Status& error) {
    return stream_refusal(query, E_XCE_BUSY,
                          code::kStreamFailedOnHost(options_.host, error.message()));
  };
  std::string key(files::kKeyBytes, '\0');
  const UniqueFd listener(stream::open_listener(0));
  if (!listener || getrandom(key.data(), key.size(), 0) != static_cast<ssize_t>(key.size()))
    return failed(files::file_error("listen on", "a port"));
  files::Fields settings =
      files::Fields::of(absl::BytesToHexString(key), query.user, "", options_.upload_dir,
                        options_.upload_limit_mb << 20, options_.upload_days);
  if (CodedText why = add_user(query, &settings.all); !why.empty())
    return stream_refusal(query, E_XCE_PERM, std::move(why));
  const absl::MutexLock lock(&mutex_);
  reap();
  const auto is_users = [&query](const Stream& stream) { return stream.user == query.user; };
  if (streams_.size() >= kMaxStreams ||
      std::count_if(streams_.begin(), streams_.end(), is_users) >= kMaxStreamsPerUser) {
    return stream_refusal(query, E_XCE_BUSY,
                          code::kTooManyStreams(options_.host, kMaxStreamsPerUser, kMaxStreams));
  }
  if (const absl::Status started = start(query, settings.encode(), listener.get()); !started.ok())
    return failed(started);
  OutputChunk chunk;
  chunk.query_id = query.query_id;
  chunk.meeting = stream::to_text({key, port_of_listener(listener.get()), {}});
  return chunk;
}

absl::Status FileStreams::start(const OutputQuery& query, const std::string& settings,
                                int listener) {
  ASSIGN_OR_RETURN(const std::string program, files::find_xce_files());
  std::array<int, 2> pair{};
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair.data()) != 0)
    return files::file_error("start", program);
  UniqueFd ours(pair[0]);
  const UniqueFd theirs(pair[1]);
  if (send(ours.get(), settings.data(), settings.size(), MSG_DONTWAIT) < 0)
    return files::file_error("start", program);
  // It must not keep this process's standard output and error, which the user could read in /proc.
  const UniqueFd null(::open("/dev/null", O_WRONLY | O_CLOEXEC));
  ASSIGN_OR_RETURN(
      const pid_t pid,
      files::start_child({program, "serve"}, {theirs.get(), null.get(), null.get(), listener}));
  streams_.push_back({pid, std::move(ours), query.user, query.job, true, monotonic_ms()});
  changed_.Signal();
  return absl::OkStatus();
}

void FileStreams::reap() {
  streams_.remove_if(
      [](const Stream& stream) { return waitpid(stream.pid, nullptr, WNOHANG) != 0; });
}

void FileStreams::watch() {
  const absl::MutexLock lock(&mutex_);
  int64_t reaped_ms = 0;
  while (!stopping_) {
    const int64_t now_ms = monotonic_ms();
    if (now_ms - reaped_ms >= kReapMs) {
      reap();
      reaped_ms = now_ms;
    }
    int64_t pause_ms = kReapMs;
    for (Stream& stream : streams_) {
      const bool runs = stream.job != 0 && options_.is_running(stream.job);
      if (runs != std::exchange(stream.job_runs, runs))
        send(stream.control.get(), runs ? "1" : "0", 1, MSG_DONTWAIT | MSG_NOSIGNAL);
      const int64_t age_ms = now_ms - stream.opened_ms;
      if (runs) pause_ms = std::min({pause_ms, kSlowestWatchMs, kQuickestWatchMs + age_ms / 8});
    }
    changed_.WaitWithTimeout(
        &mutex_, streams_.empty() ? absl::InfiniteDuration() : absl::Milliseconds(pause_ms));
  }
}

}  // namespace xce::worker
