// A file descriptor with a single owner. Not thread-safe.
#ifndef XCE_COMMON_BASE_UNIQUE_FD_H_
#define XCE_COMMON_BASE_UNIQUE_FD_H_

#include <unistd.h>

#include <cerrno>
#include <utility>

namespace xce {

// Closes its descriptor when it is destroyed or reset. Closing preserves errno and ignores errors,
// so code that writes must call fsync() to learn whether the data was stored.
class UniqueFd {
 public:
  UniqueFd() = default;
  // Takes ownership of `fd`. A negative value, as a failed open() returns, gives an empty object.
  explicit UniqueFd(int fd) : fd_(fd) {}
  UniqueFd(UniqueFd&& other) noexcept : fd_(other.release()) {}
  UniqueFd& operator=(UniqueFd&& other) noexcept {
    reset(other.release());
    return *this;
  }
  ~UniqueFd() { reset(); }

  int get() const { return fd_; }
  bool valid() const { return fd_ >= 0; }
  explicit operator bool() const { return valid(); }

  // Returns the descriptor, which the caller must now close.
  [[nodiscard]] int release() { return std::exchange(fd_, -1); }

  // Closes the current descriptor and takes ownership of `fd`.
  void reset(int fd = -1) {
    const int previous = std::exchange(fd_, fd);
    if (previous < 0 || previous == fd) return;
    const int error = errno;
    ::close(previous);
    errno = error;
  }

 private:
  int fd_ = -1;
};

}  // namespace xce

#endif  // XCE_COMMON_BASE_UNIQUE_FD_H_
