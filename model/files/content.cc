#include "model/files/content.h"

#include <fcntl.h>
#include <openssl/evp.h>
#include <openssl/sha.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "common/base/check.h"
#include "common/base/status_macros.h"
#include "common/base/unique_fd.h"
#include "model/files/protocol.h"

namespace xce::files {

ContentHash::ContentHash() : context_(EVP_MD_CTX_new(), EVP_MD_CTX_free) {
  const int started =
      EVP_DigestInit_ex(static_cast<EVP_MD_CTX*>(context_.get()), EVP_sha256(), nullptr);
  XCE_CHECK(started == 1);
}

void ContentHash::add(std::string_view bytes) {
  EVP_DigestUpdate(static_cast<EVP_MD_CTX*>(context_.get()), bytes.data(), bytes.size());
}

std::string ContentHash::finish() {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> hash{};
  EVP_DigestFinal_ex(static_cast<EVP_MD_CTX*>(context_.get()), hash.data(), nullptr);
  return absl::BytesToHexString(std::string(hash.begin(), hash.end()));
}

absl::Status file_error(const char* action, const std::string& path) {
  const int error = errno;
  return {error == ENOENT ? absl::StatusCode::kNotFound : absl::StatusCode::kFailedPrecondition,
          absl::StrCat("cannot ", action, " ", path, ": ", std::strerror(error))};
}

absl::Status read_pieces(int fd, const std::string& path,
                         const std::function<absl::Status(std::string_view)>& sink) {
  // Not cleared, which would take longer than reading a small file.
  const std::unique_ptr<std::array<char, kPieceBytes>> buffer(new std::array<char, kPieceBytes>);
  while (true) {
    const ssize_t count = TEMP_FAILURE_RETRY(read(fd, buffer->data(), buffer->size()));
    if (count < 0) return file_error("read", path);
    if (count == 0) return absl::OkStatus();
    RETURN_IF_ERROR(sink({buffer->data(), static_cast<size_t>(count)}));
  }
}

absl::Status read_pieces(const std::string& path,
                         const std::function<absl::Status(std::string_view)>& sink) {
  const UniqueFd file(open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK));
  return file ? read_pieces(file.get(), path, sink) : file_error("read", path);
}

}  // namespace xce::files
