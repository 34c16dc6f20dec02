#include "common/base/new_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"

namespace xce {

NewFile::NewFile(std::string path, mode_t mode, FileOwner owner)
    : path_(std::move(path)),
      temporary_(absl::StrCat(path_, ".", getpid(), ".tmp")),
      mode_(mode),
      owner_(owner) {}

void NewFile::drop() {
  if (fd_ < 0) return;
  close(std::exchange(fd_, -1));
  unlink(temporary_.c_str());
}

absl::Status NewFile::failed() const {
  return absl::FailedPreconditionError(
      absl::StrCat("cannot write ", path_, ": ", std::strerror(errno)));
}

absl::Status NewFile::begin() {
  drop();
  unlink(temporary_.c_str());  // of a process that had this number
  fd_ = open(temporary_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode_);
  if (fd_ < 0 || fchmod(fd_, mode_) != 0) return failed();
  const bool keeps_owner = owner_.uid == FileOwner().uid && owner_.gid == FileOwner().gid;
  return keeps_owner || fchown(fd_, owner_.uid, owner_.gid) == 0 ? absl::OkStatus() : failed();
}

absl::Status NewFile::write(std::string_view bytes) {
  return write_all(fd_, bytes) ? absl::OkStatus() : failed();
}

absl::Status NewFile::finish() {
  if (fsync(fd_) != 0 || std::rename(temporary_.c_str(), path_.c_str()) != 0) return failed();
  close(std::exchange(fd_, -1));
  return sync_directory_of(path_);
}

bool write_all(int fd, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t n = ::write(fd, bytes.data(), bytes.size());
    if (n < 0 && errno != EINTR) return false;
    if (n > 0) bytes.remove_prefix(static_cast<size_t>(n));
  }
  return true;
}

absl::Status write_new_file(const std::string& path, std::string_view bytes, mode_t mode,
                            FileOwner owner) {
  NewFile file(path, mode, owner);
  absl::Status status = file.begin();
  if (status.ok()) status = file.write(bytes);
  return status.ok() ? file.finish() : status;
}

absl::Status sync_directory_of(const std::string& path) {
  const size_t slash = path.rfind('/');
  const std::string dir = slash == std::string::npos ? "." : path.substr(0, slash + 1);
  const int fd = open(dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  const bool ok = fd >= 0 && fsync(fd) == 0;
  const int error = errno;
  if (fd >= 0) close(fd);
  return ok ? absl::OkStatus()
            : absl::FailedPreconditionError(
                  absl::StrCat("cannot sync ", dir, ": ", std::strerror(error)));
}

}  // namespace xce
