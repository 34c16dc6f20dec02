// A small certificate authority in a directory: ca.crt and ca.key, and the certificates that it
// issues, named ROLE-NAME.crt and ROLE-NAME.key; issued.txt and ledger.txt record them (ledger.h),
// and ca.crl lists those that were revoked. For their contents, see tls.h. I/O: files.
#ifndef XCE_MODEL_TLS_PKI_H_
#define XCE_MODEL_TLS_PKI_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "model/tls/tls.h"

namespace xce::net {

inline constexpr int kCaDays = 3650;
inline constexpr int kCertDays = 365;
// The most certificates that ca.crl lists: about 2.4 MB of PEM.
inline constexpr size_t kMaxRevocations = 50000;
// How long ca.crl keeps listing an expired certificate, for hosts whose clock is behind.
inline constexpr int kRevocationGraceDays = 30;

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
// Derives the public half of a private key in PEM. InvalidArgument: `secret` is not such a key.
absl::StatusOr<KeyPair> pki_parse_key(const std::string& secret);
// A collision-resistant digest, in 32 hexadecimal digits.
std::string pki_digest(const std::string& text);
// Issues a certificate for a key that its owner has made, and gives it in PEM. Errors as pki_issue;
// InvalidArgument, too: `open_key` is no public key of the curve P-256. If `identity` has a serial
// number, the new certificate is recorded as a renewal of that one.
absl::StatusOr<std::string> pki_certify(const std::string& dir, const CertIdentity& identity,
                                        const std::string& open_key, int days = kCertDays);
// Vouches for a user, for `life_s` seconds, with the certificate and key of a daemon: a proxy
// certificate (RFC 3820) for the user's key, then the daemon's own, in PEM. InvalidArgument: the name
// or the key cannot stand in one. NotFound: the daemon's files cannot be read.
absl::StatusOr<std::string> pki_vouch(const TlsFiles& daemon, const CertIdentity& user,
                                      const std::string& open_key, int life_s);
// HMAC with SHA-256.
std::string hmac_sha256(const std::string& key, const std::string& text);
// Whether a certificate was issued for this identity that is not revoked. With `open_key`, only
// a certificate for that public key counts.
bool pki_has_issued(const std::string& dir, const CertIdentity& identity,
                    const std::string& open_key = "");
// The identity in a certificate file, which is not verified. InvalidArgument: there is none.
absl::StatusOr<CertIdentity> pki_identity_of(const std::string& certificate);
// Whether two thirds of the life of this certificate, a file, are over. InvalidArgument: it is none.
absl::StatusOr<bool> pki_is_due(const std::string& certificate);
// Whether the file has a certificate that has expired.
bool pki_has_expired(const std::string& certificate);
// 32 bytes that only who has ca.key can know, another one for each text. "": it cannot be read.
std::string pki_secret(const std::string& dir, const std::string& text);

// Revokes every certificate that was issued for this identity until now; one that is issued later
// is good. DIR/ca.crl lists them: daemons that find it beside their ca.crt believe it. The number
// of certificates; NotFound: none was issued, or no authority is in `dir`; ResourceExhausted: the
// list would exceed kMaxRevocations, and nothing was revoked.
absl::StatusOr<int> pki_revoke(const std::string& dir, const CertIdentity& identity);
// Removes expired certificates from DIR/ca.crl and completes an interrupted revocation. Rewrites
// the file only if its entries change. `now_s`: seconds since the Unix epoch.
absl::Status pki_refresh_revocations(const std::string& dir, int64_t now_s);
// Whether `list` has every entry of `other`. Both are revocation lists in PEM, or empty.
bool pki_list_includes(const std::string& list, const std::string& other);

}  // namespace xce::net

#endif  // XCE_MODEL_TLS_PKI_H_
