// Replaces files atomically: a new one is written beside its place, put on disk, then renamed.
// After a crash there is all of it, or the old one. I/O; errors are FailedPrecondition.
#ifndef XCE_COMMON_BASE_NEW_FILE_H_
#define XCE_COMMON_BASE_NEW_FILE_H_

#include <sys/types.h>

#include <string>
#include <string_view>

#include "absl/status/status.h"

namespace xce {

// -1 keeps the ID that a new file gets by default.
struct FileOwner {
  uid_t uid = static_cast<uid_t>(-1);
  gid_t gid = static_cast<gid_t>(-1);
};

// For what comes in pieces.
class NewFile {
 public:
  // mode: whatever the umask.
  NewFile(std::string path, mode_t mode, FileOwner owner = {});
  ~NewFile() { drop(); }
  NewFile(const NewFile&) = delete;
  NewFile& operator=(const NewFile&) = delete;

  absl::Status begin();  // again: without what was written before
  absl::Status write(std::string_view bytes);
  absl::Status finish();  // puts it in its place, also of an older file

 private:
  void drop();
  absl::Status failed() const;

  const std::string path_, temporary_;
  const mode_t mode_;
  const FileOwner owner_;
  int fd_ = -1;
};

// Writes all of it to a descriptor. False: errno says why not.
bool write_all(int fd, std::string_view bytes);

absl::Status write_new_file(const std::string& path, std::string_view bytes, mode_t mode,
                            FileOwner owner = {});

// Puts on disk which files the directory of `path` has.
absl::Status sync_directory_of(const std::string& path);

}  // namespace xce

#endif  // XCE_COMMON_BASE_NEW_FILE_H_
