// A FileSystem for tests that does as the real one does: what misbehaves derives from it and says
// only where. It does not wait for the disk: beside a build, one sync can take longer than the
// election timeout. Calls through real_ do wait. Thread: as FileSystem.
#ifndef XCE_CONTROLLER_CONSENSUS_LOG_TESTING_FORWARDING_FILE_SYSTEM_H_
#define XCE_CONTROLLER_CONSENSUS_LOG_TESTING_FORWARDING_FILE_SYSTEM_H_

#include <fcntl.h>

#include <cerrno>
#include <cstdint>
#include <string>
#include <vector>

#include "controller/consensus/log/file_system.h"

namespace xce::consensus {

class ForwardingFileSystem : public FileSystem {
 public:
  int open(const std::string& path, int flags, int mode) override {
    return real_->open(path, flags & ~O_DSYNC, mode);
  }
  int64_t pwrite(int fd, const void* bytes, size_t n, uint64_t offset) override {
    return real_->pwrite(fd, bytes, n, offset);
  }
  int64_t pread(int fd, void* bytes, size_t n, uint64_t offset) override {
    return real_->pread(fd, bytes, n, offset);
  }
  int64_t size(int fd) override { return real_->size(fd); }
  int fdatasync(int fd) override { return check_open(fd); }
  int fsync(int fd) override { return check_open(fd); }
  int close(int fd) override { return real_->close(fd); }
  int rename(const std::string& from, const std::string& to) override {
    return real_->rename(from, to);
  }
  int unlink(const std::string& path) override { return real_->unlink(path); }
  int mkdir(const std::string& path, int mode) override { return real_->mkdir(path, mode); }
  int lock(int fd) override { return real_->lock(fd); }
  int list(const std::string& path, std::vector<std::string>* names) override {
    return real_->list(path, names);
  }
  int map(const std::string& path, size_t n, void** to) override { return real_->map(path, n, to); }

 protected:
  FileSystem* const real_ = posix_file_system();

 private:
  static int check_open(int fd) { return ::fcntl(fd, F_GETFD) < 0 ? -errno : 0; }
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_LOG_TESTING_FORWARDING_FILE_SYSTEM_H_
