// TLS 1.3 with certificates on both sides: credentials from files, and sessions that turn
// ciphertext into plaintext and back in memory. Together with pki.h the only OpenSSL code of XCE.
//
// A peer's identity is in its certificate's subject alternative names, as URIs:
//   xce:role/ROLE/NAME   ROLE: user, worker, scheduler, apiserver or controller; NAME: a user's
//                        name, a worker's host, a daemon's name, a controller's node id
//   xce:ids/UID/GID      of a user: the numbers that belong to the name (optional)
// A person needs no certificate of the authority: the daemon of a host vouches for those who are
// logged in there, with a proxy certificate (RFC 3820) whose last common name is NAME/UID/GID.
// A client believes a server only if its certificate says controller.
//
// I/O: TlsCredentials reads files; a TlsSession does none, so that any event loop can own the
// socket. Threads: TlsCredentials any; a TlsSession one at a time. Keys are never logged.
#ifndef XCE_MODEL_TLS_TLS_H_
#define XCE_MODEL_TLS_TLS_H_

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "model/types/types.h"

namespace xce::net {

// Paths of PEM files: the certificates that we trust, our own certificate (with the chain below the
// trusted one) and its key. crl: the authority's list of revoked certificates; empty: ca.crl beside
// `ca`, if there is one. `cert` may name vouchers instead of a file (voucher.h); `key` is not read then.
// Likewise it may name a login, whose API server signs (model/tunnel/stream.h).
struct TlsFiles {
  std::string ca, cert, key, crl;
  bool any() const { return !ca.empty() || !cert.empty() || !key.empty(); }
  bool all() const { return !ca.empty() && !cert.empty() && !key.empty(); }
};

// What a certificate says of its owner.
struct CertIdentity {
  Role role = Role::kNone;
  std::string name;
  bool has_ids = false;  // of a user
  uint32_t uid = 0, gid = 0;
  Role voucher = Role::kNone;  // of a user with a proxy certificate: who has signed it
  std::string voucher_name = {};
  // Of a pool's host, or a user for whom it vouches: Instance::key, and a digest of the host's key.
  std::string instance_key = {}, host_key = {};
  std::string serial = {};  // of the authority's certificate in the chain, as in ledger.h
  // Of a user whom an API server authenticated: the token, whose revocation ends this identity too.
  std::string token_id = {};
  int64_t token_issued_s = 0;
};
// "worker host1": for messages.
std::string to_string(const CertIdentity& identity);
// Names that may stand in a certificate: 1 to 255 letters, digits, and . _ - @ +
bool valid_cert_name(std::string_view name);
// What these URIs say. Exactly one must be a role; others that do not begin with "xce:" are passed
// over.
absl::StatusOr<CertIdentity> parse_cert_uris(const std::vector<std::string>& uris);
// The URIs of an identity.
std::vector<std::string> cert_uris(const CertIdentity& identity);

// One reading of the files: what sessions are made from. Immutable.
class TlsContext {
 public:
  // InvalidArgument: a file cannot be read or used, the key is not the certificate's, others may
  // read the key, or the certificate names no role; the message names the file and the way out.
  static absl::StatusOr<std::shared_ptr<const TlsContext>> load(const TlsFiles& files);
  // For both ends of a connection between two processes that know the same secret key of 32 random
  // bytes (TLS 1.3's external pre-shared key): no certificates, no identities.
  static std::shared_ptr<const TlsContext> of_key(std::string_view key);
  ~TlsContext();
  TlsContext(const TlsContext&) = delete;
  TlsContext& operator=(const TlsContext&) = delete;

  const CertIdentity& own() const { return own_; }
  bool has_crl() const { return has_crl_; }
  int64_t time_s() const;  // see TlsCredentials::set_time_s

 private:
  friend class TlsCredentials;
  friend class TlsSession;
  TlsContext();
  absl::Status load_own(const TlsFiles& files);
  absl::Status load_vouched(const TlsFiles& files);
  absl::Status load_crl(const std::string& path);
  void* ctx_ = nullptr;  // SSL_CTX
  std::string key_;      // of_key's
  CertIdentity own_;
  bool has_crl_ = false;
  std::set<std::string> revoked_;            // issuer and serial number
  mutable std::atomic<int64_t> ahead_s_{0};  // the true time, of the steady clock; 0: not known
};

// The files, read again when they have changed: a rotated certificate is used from the next
// connection on. They may lie on a file server that hangs: then the last reading serves. Thread
// safe.
class TlsCredentials {
 public:
  // As TlsContext::load; also InvalidArgument when only some of the files are given. They are
  // looked at again when a connection is opened `look_every` after the last look.
  static absl::StatusOr<std::shared_ptr<TlsCredentials>> load(
      const TlsFiles& files, std::chrono::milliseconds look_every = std::chrono::seconds(1));

  // The newest usable reading. When the files have changed and cannot be used, the one before, and
  // *complaint says why (once for each state of the files). Takes 0.1 s at most, once while the
  // files hang.
  std::shared_ptr<const TlsContext> current(std::string* complaint);
  // False if the files have been read again since `context`, or are being read now.
  bool is_newest(const TlsContext& context) const;
  // The time now, since the epoch, where that is known better than by this machine's clock: the
  // dates of certificates are compared with it from now on.
  void set_time_s(int64_t time_s);
  // Of the first reading.
  const CertIdentity& own() const;
  // The folder of the login through whose tunnel the controllers are reached; "": none.
  std::string tunnel_folder() const;

 private:
  struct Shared;
  explicit TlsCredentials(std::shared_ptr<Shared> shared) : shared_(std::move(shared)) {}
  const std::shared_ptr<Shared> shared_;
};

// One connection's TLS. Feed it what the socket gives, send what take_output() gives.
class TlsSession {
 public:
  enum class Side { kClient, kServer };
  TlsSession(std::shared_ptr<const TlsContext> context, Side side);  // a client has output at once
  ~TlsSession();
  TlsSession(const TlsSession&) = delete;
  TlsSession& operator=(const TlsSession&) = delete;

  // Takes received bytes; appends what they decrypt to. After an error the output that is left (an
  // alert) should be sent and the connection closed. Unauthenticated: one side does not accept the
  // other's certificate; InvalidArgument: what came is not TLS 1.3; Unavailable: the other side has
  // closed the session, and `plain` has what it sent before; ResourceExhausted: it does not read
  // the answers to its key updates. Input after an error is discarded.
  absl::Status feed(std::string_view received, std::string* plain);
  // Encrypts; before the handshake is over it keeps the bytes until then.
  void write(std::string_view plain);
  // Bytes to send, and whether there are any.
  std::string take_output();
  bool has_output() const;

  bool established() const { return established_; }
  const CertIdentity& peer() const { return peer_; }  // once established
  std::string peer_pem() const;                       // its own certificate; "": it has none
  // Why the other side's certificate, good at the handshake, is so no longer; null: it is good.
  // now: the newest reading of the files.
  const char* outdated(const TlsContext& now) const;

 private:
  static int on_verify(int ok, void* store);
  absl::Status failure(int rv);
  void drain();

  const std::shared_ptr<const TlsContext> context_;
  const Side side_;
  void* ssl_ = nullptr;  // SSL
  void* in_ = nullptr;   // BIO, owned by ssl_
  void* out_ = nullptr;
  bool established_ = false;
  CertIdentity peer_;
  std::vector<std::string> shown_;  // the certificates of its chain: issuer and serial number
  int64_t ends_s_ = 0;              // the first of them to end, since the epoch
  std::string why_;                 // what is wrong with the other side's certificate
  std::string waiting_;             // written before the handshake was over
  std::string sealed_;              // taken from out_, which never gives memory back
};

// Whether these first bytes of a connection begin a TLS handshake.
bool looks_like_tls(std::string_view first_bytes);

// What a server sends, instead of anything else, to who speaks TLS while it does not, or the other
// way round: TLS's alert "protocol version". For a TlsSession it is Unauthenticated.
inline constexpr std::string_view kTlsMismatch("\x15\x03\x03\x00\x02\x02\x46", 7);

}  // namespace xce::net

#endif  // XCE_MODEL_TLS_TLS_H_
