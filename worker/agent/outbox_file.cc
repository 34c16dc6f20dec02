#include "worker/agent/outbox_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/base/new_file.h"
#include "common/base/unique_fd.h"
#include "worker/common/process_tree.h"

namespace xce::worker {
namespace {

constexpr off_t kReserveBytes = 4 << 20;

absl::Status cannot(const char* verb, const std::string& path) {
  return absl::UnavailableError(
      absl::StrCat("cannot ", verb, " ", path, ": ", std::strerror(errno)));
}

class LocalOutboxFile final : public OutboxFile {
 public:
  explicit LocalOutboxFile(std::string path) : path_(std::move(path)) {}

  std::string path() const override { return path_; }

  absl::StatusOr<std::string> read() override {
    fd_.reset(open(path_.c_str(), O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
    if (!fd_) return cannot("open", path_);
    std::string bytes = read_small_file(path_);
    read_bytes_ = bytes.size();
    return bytes;
  }

  absl::Status keep(size_t bytes) override {
    if (bytes != read_bytes_ && ftruncate(fd_.get(), static_cast<off_t>(bytes)) != 0)
      return cannot("truncate the incomplete end of", path_);
    if (bytes != 0 && fdatasync(fd_.get()) != 0) return cannot("sync", path_);
    return sync_directory_of(path_);
  }

  absl::Status append(const std::string& bytes, bool sync) override {
    if (!write_all(fd_.get(), bytes)) return cannot("write", path_);
    return sync && fdatasync(fd_.get()) != 0 ? cannot("sync", path_) : absl::OkStatus();
  }

  absl::Status replace(const std::string& bytes) override {
    const std::string fresh = path_ + ".new";
    unlink(fresh.c_str());
    UniqueFd fd(open(fresh.c_str(), O_RDWR | O_CREAT | O_EXCL | O_APPEND | O_CLOEXEC, 0600));
    if (!fd) return cannot("write", fresh);
    absl::Status status;
    if (!write_all(fd.get(), bytes))
      status = cannot("write", fresh);
    else if (fsync(fd.get()) != 0)
      status = cannot("sync", fresh);
    else if (rename(fresh.c_str(), path_.c_str()) != 0)
      status = cannot("rename", fresh);
    if (!status.ok()) {
      unlink(fresh.c_str());
      return status;
    }
    fd_ = std::move(fd);
    return sync_directory_of(path_);
  }

  void keep_reserve() override {
    if (access(reserve().c_str(), F_OK) == 0) return;
    const UniqueFd fd(open(reserve().c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    if (fd && posix_fallocate(fd.get(), 0, kReserveBytes) != 0) unlink(reserve().c_str());
  }

  bool free_reserve() override { return unlink(reserve().c_str()) == 0; }

 private:
  std::string reserve() const { return path_ + ".reserve"; }

  const std::string path_;
  UniqueFd fd_;
  size_t read_bytes_ = 0;
};

}  // namespace

std::unique_ptr<OutboxFile> local_outbox_file(std::string path) {
  return std::make_unique<LocalOutboxFile>(std::move(path));
}

}  // namespace xce::worker
