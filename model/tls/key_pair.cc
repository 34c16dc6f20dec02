#include "model/tls/key_pair.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/base/files.h"
#include "common/base/status_macros.h"
#include "model/tls/pem.h"

namespace xce::net {
namespace {

namespace fs = std::filesystem;

constexpr size_t kMaxPemBytes = 1 << 20;

// The key among `keys` that belongs to the certificate, or "".
std::string matching_key(const std::string& certificate_pem, const std::string& keys) {
  const Certificate certificate = parse_certificate(certificate_pem);
  const Bio bio = bio_reading(keys);
  std::string found;
  while (certificate != nullptr && found.empty()) {
    const Key key(PEM_read_bio_PrivateKey(bio.get(), nullptr, no_password, nullptr), EVP_PKEY_free);
    if (key == nullptr) break;
    if (X509_check_private_key(certificate.get(), key.get()) == 1) found = pem_of(key.get());
  }
  ERR_clear_error();
  return found;
}

std::string directory_of(const std::string& path) {
  const fs::path parent = fs::path(path).parent_path();
  return parent.empty() ? "." : parent.string();
}

// The temporary files of interrupted writes to `path`.
std::vector<std::string> leftovers_of(const std::string& path) {
  const std::string prefix = fs::path(path).filename().string() + ".";
  std::vector<std::string> found;
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(directory_of(path), error)) {
    const std::string name = entry.path().filename();
    if (absl::StartsWith(name, prefix) && (name == prefix + "new" || absl::EndsWith(name, ".tmp")))
      found.push_back(entry.path());
  }
  return found;
}

// Finishes a renewal of release 0.3 if the certificate for these keys was written completely.
absl::Status adopt_leftover_certificate(const PairPaths& paths, const std::string& keys) {
  for (const std::string& leftover : leftovers_of(paths.certificate)) {
    const std::string certificate = read_whole_file(leftover, kMaxPemBytes).value_or("");
    if (!matching_key(certificate, keys).empty())
      return write_new_file(paths.certificate, certificate, 0644);
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<UniqueFd> lock_pki_directory(const std::string& dir) {
  // Not the directory itself, which any user could open and keep locked.
  const std::string path = dir + "/.lock";
  UniqueFd fd(open(path.c_str(), O_RDONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  while (fd.valid()) {
    if (flock(fd.get(), LOCK_EX) == 0) return fd;
    if (errno != EINTR) break;
  }
  return absl::FailedPreconditionError(
      absl::StrCat("cannot lock ", path, ": ", std::strerror(errno)));
}

absl::StatusOr<PemPair> read_key_pair(const PairPaths& paths) {
  // A replacement may finish between the two reads.
  for (int attempt = 0; attempt < 3; ++attempt) {
    PemPair pair;
    ASSIGN_OR_RETURN(pair.certificate, read_whole_file(paths.certificate, kMaxPemBytes));
    ASSIGN_OR_RETURN(const std::string keys, read_whole_file(paths.key, kMaxPemBytes));
    pair.key = matching_key(pair.certificate, keys);
    if (!pair.key.empty()) return pair;
  }
  return absl::DataLossError(
      absl::StrCat("the key ", paths.key, " does not match the certificate ", paths.certificate));
}

absl::Status replace_key_pair(const PairPaths& paths, const PemPair& pair,
                              const FileOwner& key_owner) {
  if (matching_key(pair.certificate, pair.key).empty())
    return absl::InvalidArgumentError(
        absl::StrCat("the new key for ", paths.certificate, " does not match the new certificate"));
  ASSIGN_OR_RETURN(const UniqueFd lock, lock_pki_directory(directory_of(paths.key)));
  const std::string old_key = read_key_pair(paths).value_or(PemPair{}).key;
  // The old key comes first: programs that read only one key keep working until the commit.
  RETURN_IF_ERROR(write_new_file(paths.key, old_key + pair.key, 0600, key_owner));
  RETURN_IF_ERROR(write_new_file(paths.certificate, pair.certificate, 0644));
  return old_key.empty() ? absl::OkStatus() : write_new_file(paths.key, pair.key, 0600, key_owner);
}

absl::Status repair_key_pair(const PairPaths& paths) {
  ASSIGN_OR_RETURN(const UniqueFd lock, lock_pki_directory(directory_of(paths.key)));
  ASSIGN_OR_RETURN(const std::string keys, read_whole_file(paths.key, kMaxPemBytes));
  if (absl::IsDataLoss(read_key_pair(paths).status()))
    RETURN_IF_ERROR(adopt_leftover_certificate(paths, keys));
  ASSIGN_OR_RETURN(const PemPair pair, read_key_pair(paths));
  for (const std::string& path : {paths.certificate, paths.key})
    for (const std::string& leftover : leftovers_of(path)) unlink(leftover.c_str());
  constexpr char kKeyHeader[] = "-----BEGIN PRIVATE KEY-----";
  struct stat file {};
  if (keys.find(kKeyHeader) == keys.rfind(kKeyHeader) || stat(paths.key.c_str(), &file) != 0)
    return absl::OkStatus();
  return write_new_file(paths.key, pair.key, 0600, {file.st_uid, file.st_gid});
}

}  // namespace xce::net
