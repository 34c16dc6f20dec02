// A small certificate authority in a directory: ca.crt and ca.key, and the certificates that it
// issues, named ROLE-NAME.crt and ROLE-NAME.key; issued.txt has a line for each certificate ever
// issued, its serial number, role and name, and ca.crl lists those that were revoked. What stands
// in them: tls.h. I/O: files.
#ifndef XCE_LIBXCE_NET_PKI_H_
#define XCE_LIBXCE_NET_PKI_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "libxce/net/tls.h"

namespace xce::net {

inline constexpr int kCaDays = 3650;
inline constexpr int kCertDays = 365;

// Makes an authority (ECDSA P-256, ten years). AlreadyExists: there is one; it is left alone.
absl::Status pki_init(const std::string& dir);

// Issues a certificate and its key (mode 0600) and gives the three paths. Those of the same role
// and name are replaced: that is how a certificate is renewed. days <= 0: already expired, for
// tests. InvalidArgument: the name cannot stand in a certificate. NotFound: no authority in `dir`.
absl::StatusOr<TlsFiles> pki_issue(const std::string& dir, const CertIdentity& identity,
                                   int days = kCertDays);

// A private key and its public half, in PEM.
struct KeyPair {
  std::string secret, open;
};
absl::StatusOr<KeyPair> pki_new_key();
// Issues a certificate for a key that its owner has made, and gives it in PEM. Errors as pki_issue;
// InvalidArgument, too: `open_key` is no public key of the curve P-256.
absl::StatusOr<std::string> pki_certify(const std::string& dir, const CertIdentity& identity,
                                        const std::string& open_key, int days = kCertDays);
// Vouches for a user, for `life_s` seconds, with the certificate and key of a daemon: a proxy
// certificate (RFC 3820) for the user's key, then the daemon's own, in PEM. InvalidArgument: the name
// or the key cannot stand in one. NotFound: the daemon's files cannot be read.
absl::StatusOr<std::string> pki_vouch(const TlsFiles& daemon, const CertIdentity& user,
                                      const std::string& open_key, int life_s);
// HMAC with SHA-256.
std::string hmac_sha256(const std::string& key, const std::string& text);
// Whether a certificate was issued for this identity that is not revoked.
bool pki_has_issued(const std::string& dir, const CertIdentity& identity);
// Whether two thirds of the life of this certificate, a file, are over. InvalidArgument: it is none.
absl::StatusOr<bool> pki_is_due(const std::string& certificate);
// 32 bytes that only who has ca.key can know, another one for each text. "": it cannot be read.
std::string pki_secret(const std::string& dir, const std::string& text);

// Revokes every certificate that was issued for this identity until now; one that is issued later
// is good. DIR/ca.crl lists them: daemons that find it beside their ca.crt believe it. The number
// of certificates; NotFound: none was issued, or no authority is in `dir`.
absl::StatusOr<int> pki_revoke(const std::string& dir, const CertIdentity& identity);

}  // namespace xce::net

#endif  // XCE_LIBXCE_NET_PKI_H_
