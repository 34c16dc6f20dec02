#include "common/base/files.h"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "common/base/unique_fd.h"

namespace xce {
namespace {

absl::Status read_error(const std::string& path, int error) {
  const std::string message =
      absl::StrCat("cannot read ", path, ": ", std::generic_category().message(error));
  if (error == ENOENT) return absl::NotFoundError(message);
  if (error == EACCES || error == EPERM) return absl::PermissionDeniedError(message);
  return absl::FailedPreconditionError(message);
}

// A descriptor cannot be opened again if it is a socket or another user's pipe.
UniqueFd open_for_reading(const std::string& path) {
  UniqueFd file(open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOCTTY));
  if (file) return file;
  const int error = errno;
  int inherited = STDIN_FILENO;
  absl::string_view number = path;
  if (path == "/dev/stdin" ||
      (absl::ConsumePrefix(&number, "/dev/fd/") && absl::SimpleAtoi(number, &inherited))) {
    file = UniqueFd(fcntl(inherited, F_DUPFD_CLOEXEC, 0));
  }
  errno = error;
  return file;
}

}  // namespace

absl::StatusOr<std::string> read_whole_file(const std::string& path, size_t max_bytes) {
  const UniqueFd file = open_for_reading(path);
  if (!file) return read_error(path, errno);
  std::string contents;
  char buffer[16384];
  for (;;) {
    const ssize_t count = read(file.get(), buffer, sizeof buffer);
    if (count == 0) return contents;
    if (count < 0 && errno == EINTR) continue;
    if (count < 0 && errno == EAGAIN) {  // an inherited descriptor may be non-blocking
      pollfd readable{file.get(), POLLIN, 0};
      poll(&readable, 1, -1);
      continue;
    }
    if (count < 0) return read_error(path, errno);
    if (static_cast<size_t>(count) > max_bytes - contents.size()) {
      return absl::OutOfRangeError(
          absl::StrCat("cannot read ", path, ": it is larger than ", max_bytes, " bytes"));
    }
    contents.append(buffer, static_cast<size_t>(count));
  }
}

}  // namespace xce
