// Reads and hashes the content of files. I/O; any thread.
#ifndef XCE_MODEL_FILES_CONTENT_H_
#define XCE_MODEL_FILES_CONTENT_H_

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"

namespace xce::files {

// SHA-256.
class ContentHash {
 public:
  ContentHash();
  void add(std::string_view bytes);
  std::string finish();  // in hexadecimal

 private:
  std::shared_ptr<void> context_;  // EVP_MD_CTX
};

// "cannot ACTION PATH: CAUSE", from errno. NotFound for ENOENT, otherwise FailedPrecondition.
absl::Status file_error(const char* action, const std::string& path);

// Passes what is left of the open file `path` to `sink`, in pieces.
absl::Status read_pieces(int fd, const std::string& path,
                         const std::function<absl::Status(std::string_view)>& sink);
// The same for a file that is not open yet. It refuses a link, and does not wait for a FIFO.
absl::Status read_pieces(const std::string& path,
                         const std::function<absl::Status(std::string_view)>& sink);

}  // namespace xce::files

#endif  // XCE_MODEL_FILES_CONTENT_H_
