// The certificate and key with which an authority signs. Private to model/tls.
#ifndef XCE_MODEL_TLS_SIGNER_H_
#define XCE_MODEL_TLS_SIGNER_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "model/tls/key_pair.h"
#include "model/tls/pem.h"

namespace xce::net {

struct Signer {
  Certificate certificate;
  Key key;
};

// Reads the first certificate of DIR/ca.crt, and its key. NotFound: there is no such pair.
inline absl::StatusOr<Signer> read_signer(const std::string& dir) {
  const absl::StatusOr<PemPair> pair = read_key_pair({dir + "/ca.crt", dir + "/ca.key"});
  if (pair.ok()) return Signer{parse_certificate(pair->certificate), parse_private_key(pair->key)};
  return absl::NotFoundError(absl::StrCat(
      "no certificate authority in ", dir, " (", pair.status().message(),
      "); specify the directory that contains ca.key, or create one with xce pki init ", dir));
}

}  // namespace xce::net

#endif  // XCE_MODEL_TLS_SIGNER_H_
