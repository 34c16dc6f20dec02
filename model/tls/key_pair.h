// Replaces a certificate and its private key, two files, so that they match at every moment.
//
// The key file may hold several keys, and readers use the one that matches the certificate. A
// replacement adds the new key, replaces the certificate, and then removes the old key. Each step
// is one atomic rename, and the second one commits. Blocking; any thread or process.
#ifndef XCE_MODEL_TLS_KEY_PAIR_H_
#define XCE_MODEL_TLS_KEY_PAIR_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/base/new_file.h"
#include "common/base/unique_fd.h"

namespace xce::net {

struct PairPaths {
  std::string certificate, key;  // in the same directory
};

struct PemPair {
  std::string certificate, key;
};

// Returns the certificate and the one key that matches it. DataLoss: no key matches. Other errors
// are those of read_whole_file().
absl::StatusOr<PemPair> read_key_pair(const PairPaths& paths);

// Creates or replaces the pair; the key gets mode 0600. After a crash or an error, read_key_pair()
// returns the old pair or the new one. InvalidArgument: the new key does not match.
absl::Status replace_key_pair(const PairPaths& paths, const PemPair& pair,
                              const FileOwner& key_owner = {});

// Cleans up after an interrupted replacement. That includes one by release 0.3, which replaced the
// key first, if the new certificate was left in a temporary file. Errors as read_key_pair().
absl::Status repair_key_pair(const PairPaths& paths);

// Waits for exclusive write access to a directory of certificates, until the result is closed.
absl::StatusOr<UniqueFd> lock_pki_directory(const std::string& dir);

}  // namespace xce::net

#endif  // XCE_MODEL_TLS_KEY_PAIR_H_
