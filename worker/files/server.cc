#include "worker/files/server.h"

#include <fcntl.h>
#include <glob.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "model/files/content.h"
#include "model/files/manifest.h"
#include "worker/files/archive.h"
#include "worker/files/upload_store.h"

namespace xce::files {
namespace {

using std::chrono::steady_clock;

constexpr int kIdleMs = 60'000;
constexpr std::chrono::seconds kReadsFor(10);
constexpr int kFirstLookMs = 2, kLookAgainMs = 20, kLongestPauseMs = 200;

struct Piece {
  FileState state = FileState::kUnreadable;
  int64_t modified_ms = 0;
  std::string bytes;
};

// The file is opened for each piece, so that an NFS client sees what other hosts have written.
Piece read_piece(const std::string& path, uint64_t offset, uint64_t limit) {
  const UniqueFd file(open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC | O_NOCTTY));
  if (!file && errno == ENOENT) return {FileState::kMissing};
  struct stat facts {};
  if (!file || fstat(file.get(), &facts) != 0 || !S_ISREG(facts.st_mode)) return {};
  Piece piece{facts.st_uid == geteuid() ? FileState::kOwn : FileState::kForeign,
              int64_t{facts.st_mtime} * 1000};
  const auto size = static_cast<uint64_t>(facts.st_size);
  piece.bytes.resize(std::min<uint64_t>({limit, kMaxFrameBytes, size - std::min(size, offset)}));
  const ssize_t count =
      pread(file.get(), piece.bytes.data(), piece.bytes.size(), static_cast<off_t>(offset));
  if (count < 0) return {};
  piece.bytes.resize(static_cast<size_t>(count));
  return piece;
}

// A name that exists is no pattern.
std::vector<std::string> matches_of(const std::string& path) {
  glob_t found{};
  std::vector<std::string> paths = {path};
  if (access(path.c_str(), F_OK) != 0 && glob(path.c_str(), 0, nullptr, &found) == 0)
    paths.assign(found.gl_pathv, found.gl_pathv + found.gl_pathc);
  globfree(&found);
  return paths;
}

class Server {
 public:
  Server(Channel* channel, const ServerSettings& settings)
      : channel_(channel), settings_(settings) {}

  absl::Status handle(Kind kind, const Fields& request) {
    switch (kind) {
      case Kind::kRead: return on_read(request);
      case Kind::kPack: return on_pack(request);
      case Kind::kUnpack: return on_unpack(request);
      case Kind::kLimits:
        return answer(Fields::of(settings_.upload_bytes, settings_.upload_days, settings_.caller));
      case Kind::kUpload: return on_upload();
      case Kind::kCopy:
      case Kind::kExpired:
      case Kind::kDelete: return on_copies(kind, request);
      default: return absl::UnimplementedError("the host's worker is too old for this request");
    }
  }

 private:
  absl::Status answer(const Fields& fields) { return channel_->send(Kind::kAnswer, fields); }

  void hear_worker(int wait_ms) {
    for (pollfd worker{settings_.worker_fd, POLLIN, 0}; poll(&worker, 1, wait_ms) > 0;
         wait_ms = 0) {
      char news = '0';
      const bool heard = read(worker.fd, &news, 1) == 1;
      job_runs_ = news == '1';
      if (!heard) return;
    }
  }

  absl::Status on_read(const Fields& request) {
    const std::chrono::milliseconds wait(std::min<uint64_t>(request.number(3), kIdleMs));
    const auto end = steady_clock::now() + wait;
    hear_worker(0);
    // The controllers learn of a job's end in a moment, unless they are out of reach.
    if (!job_runs_ && wait.count() != 0) {
      hear_worker(pause_after_end_ms_);
      pause_after_end_ms_ = std::min(kLongestPauseMs, 2 * pause_after_end_ms_ + 1);
    }
    Piece piece;
    for (int pause_ms = kFirstLookMs;; pause_ms = std::min(kLookAgainMs, pause_ms * 3 / 2)) {
      piece = read_piece(request.text(0), request.number(1), request.number(2));
      if (!piece.bytes.empty() || piece.state == FileState::kUnreadable || !job_runs_ ||
          steady_clock::now() >= end)
        break;
      hear_worker(pause_ms);
    }
    RETURN_IF_ERROR(answer(Fields::of(static_cast<int>(piece.state), piece.modified_ms)));
    return channel_->send(Kind::kData, piece.bytes);
  }

  std::string with_home(const std::string& path) const {
    return path == "~" || path.rfind("~/", 0) == 0 ? settings_.home + "/." + path.substr(1) : path;
  }

  // The request's path, after entering its directory if the path is relative.
  absl::StatusOr<std::string> path_of(const Fields& request) const {
    const std::string directory = with_home(request.text(0));
    const std::string path = with_home(request.text(1));
    if (path[0] != '/' && chdir(directory.c_str()) != 0)
      return file_error("enter the job's directory", directory);
    return path.empty() ? "." : path;
  }

  absl::Status on_pack(const Fields& request) {
    ASSIGN_OR_RETURN(const std::string path, path_of(request));
    const std::vector<std::string> paths = matches_of(path);
    RETURN_IF_ERROR(answer(Fields::of(request.number(2) != 0 ? archive_size(paths) : 0)));
    RETURN_IF_ERROR(
        pack(paths, [this](std::string_view bytes) { return channel_->send_data(bytes); }));
    return channel_->send(Kind::kEnd);
  }

  absl::Status on_unpack(const Fields& request) {
    ASSIGN_OR_RETURN(const std::string target, path_of(request));
    const bool is_new = request.number(3) != 0 || access(target.c_str(), F_OK) != 0;
    RETURN_IF_ERROR(answer(Fields::of(is_new ? 1 : 0)));
    RETURN_IF_ERROR(
        unpack(target, is_new, request.text(2), [this] { return channel_->receive_data(); }));
    return answer({});
  }

  absl::StatusOr<UploadStore> open_store() const {
    const std::string root = settings_.upload_dir.empty()
                                 ? settings_.home + "/.local/share/xce/uploads"
                                 : absl::StrCat(settings_.upload_dir, "/xce-", geteuid());
    absl::StatusOr<UploadStore> store = UploadStore::open(root, settings_.upload_days);
    if (store.ok()) return store;
    return absl::FailedPreconditionError(absl::StrCat(
        store.status().message(), "; an administrator can set the workers' upload_dir"));
  }

  absl::Status on_upload() {
    std::string bytes;
    RETURN_IF_ERROR(channel_->receive_body([&bytes](std::string_view piece) {
      if (bytes.append(piece).size() <= kMaxManifestBytes) return absl::OkStatus();
      return absl::OutOfRangeError("the list of files exceeds " + size_text(kMaxManifestBytes));
    }));
    ASSIGN_OR_RETURN(const Manifest manifest, decode_manifest(bytes));
    RETURN_IF_ERROR(check_size(manifest, settings_.upload_bytes));
    ASSIGN_OR_RETURN(const UploadStore store, open_store());
    std::string wanted;
    std::set<std::string_view> seen;
    for (const Entry& entry : manifest) {
      const bool is_new = entry.type != Entry::kLink && seen.insert(entry.content).second;
      wanted += is_new && !store.has_content(entry) ? '1' : '0';
    }
    RETURN_IF_ERROR(channel_->send(Kind::kData, wanted));
    const auto receive = [this](const Channel::Sink& sink) { return channel_->receive_body(sink); };
    for (size_t i = 0; i < manifest.size(); ++i)
      if (wanted[i] == '1') RETURN_IF_ERROR(store.add_content(manifest[i], receive));
    ASSIGN_OR_RETURN(const std::string id, store.add_snapshot(bytes));
    return answer(Fields::of(id));
  }

  absl::Status on_copies(Kind kind, const Fields& request) {
    ASSIGN_OR_RETURN(const UploadStore store, open_store());
    const std::string cluster = request.text(0);
    const std::string owner = (cluster.empty() ? "" : cluster + "-") + settings_.caller;
    if (kind == Kind::kExpired) return answer({store.expired_copies(owner)});
    if (kind == Kind::kDelete) return answer({store.remove(owner, request.all)});
    ASSIGN_OR_RETURN(const std::string path, store.make_copy(request.text(1), owner));
    return answer(Fields::of(path));
  }

  Channel* const channel_;
  const ServerSettings& settings_;
  bool job_runs_ = true;
  int pause_after_end_ms_ = 0;
};

}  // namespace

// The controllers grant one copy, one upload, or reads for a short time. Anything further needs a
// new stream, which a blocked user or a revoked token does not get.
void serve(Channel* channel, const ServerSettings& settings) {
  Server server(channel, settings);
  channel->end_with(settings.worker_fd);
  const auto end_of_reads = steady_clock::now() + kReadsFor;
  std::set<Kind> served;
  while (served.count(Kind::kPack) + served.count(Kind::kUnpack) + served.count(Kind::kCopy) == 0) {
    channel->set_patience_ms(kIdleMs);
    const absl::StatusOr<Channel::Frame> request = channel->receive();
    if (!request.ok()) return;
    const bool is_first = served.empty(), is_new = served.insert(request->kind).second;
    const bool is_transfer = request->kind == Kind::kPack || request->kind == Kind::kUnpack;
    const bool is_granted =
        request->kind == Kind::kRead ? steady_clock::now() < end_of_reads : is_new && !is_transfer;
    if (!is_first && !is_granted) return;
    channel->set_patience_ms(10 * kIdleMs);  // the other end may be listing a large directory
    const absl::Status status = server.handle(request->kind, Fields::decode(request->bytes));
    if (!status.ok()) return channel->fail(status);
  }
}

}  // namespace xce::files
