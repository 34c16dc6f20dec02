// Replaces the certificate authority of a directory (pki.h) in three steps. Each is safe to repeat,
// also after a crash. Blocking.
//
//   Step     ca.crt, the signer first    Other files
//   begin    old, new                    next/ holds the new authority
//   switch   new, old                    ca.key is the new key; previous.crt gains the old authority
//   finish   new                         ca.crl revokes the old authority
//
// Both authorities have the same subject, so one revocation list covers the certificates of both.
#ifndef XCE_MODEL_TLS_REPLACEMENT_H_
#define XCE_MODEL_TLS_REPLACEMENT_H_

#include <cstdint>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "model/tls/tls.h"

namespace xce::net {

enum class Stage { kNone, kBegun, kSwitched };

// What an authority tells its machines to trust, in PEM.
struct Trust {
  std::string trusted;   // ca.crt; empty if no replacement has ever begun
  std::string previous;  // the authorities that have signed before
};

// A holder of a valid certificate has *followed* a step once it has that step's ca.crt and a
// certificate from the signer.
struct Progress {
  Stage stage = Stage::kNone;
  std::set<std::string> lagging, followed;  // such as "worker host1"
  int64_t schedulers_followed_s = 0;        // when the last scheduler did; 0 if none has
};

// NotFound: no authority is in `dir`. FailedPrecondition: the step is out of order. They do not
// check that the holders have followed.
absl::Status pki_begin_replacement(const std::string& dir);
absl::Status pki_switch_authority(const std::string& dir);
absl::Status pki_finish_replacement(const std::string& dir);

Stage pki_stage(const std::string& dir);
absl::StatusOr<Progress> pki_progress(const std::string& dir);
Trust pki_trust(const std::string& dir);
// Records that this holder has followed, if `digest` is that of the ca.crt of a current step.
// A user's certificate from pki_issue() follows only `by_hand`, because a machine may hold another
// one with the same name.
absl::Status pki_record_follower(const std::string& dir, const CertIdentity& holder,
                                 const std::string& digest, bool by_hand = false);
// Whether the authority has revoked this certificate, which is in PEM.
bool pki_is_revoked(const std::string& dir, const std::string& certificate);

// A machine's new ca.crt. It keeps the authorities that an administrator has added to `own`.
std::string pki_merge_trust(const std::string& own, const Trust& trust);
// Whether two versions of ca.crt are of one cluster.
bool pki_share_authority(const std::string& one, const std::string& other);
// Whether the first authority of `trusted` has signed the certificate. Both are in PEM.
bool pki_is_from_signer(const std::string& certificate, const std::string& trusted);

}  // namespace xce::net

#endif  // XCE_MODEL_TLS_REPLACEMENT_H_
