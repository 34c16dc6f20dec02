// What a certificate authority remembers, in two append-only files of its directory:
//
//   issued.txt   SERIAL ROLE NAME                     for each certificate ever issued
//   ledger.txt   issued EXPIRY KEY_DIGEST SERIAL      for each one issued after release 0.3
//                renews EXPIRY OLD_SERIAL SERIAL      for each one that a machine got with OLD_SERIAL
//                revoked TIME SERIAL                  for each revocation
//                follows TIME ROLE NAME DIGEST        for each holder in each step of replacement.h
//
// Times are seconds since the Unix epoch. The serial or digest comes last, so that a line cut short
// by a crash says nothing about any certificate. issued.txt has no further columns because older
// releases compare whole lines. Blocking; any thread. Private to model/tls.
#ifndef XCE_MODEL_TLS_LEDGER_H_
#define XCE_MODEL_TLS_LEDGER_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "model/tls/tls.h"
#include "model/types/access.h"

namespace xce::net {

struct IssueDetails {
  int64_t expiry_s = 0;
  std::string key_digest;
};

// The time of each revocation, by serial number.
using Revocations = std::map<std::string, int64_t>;

struct Ledger {
  std::map<std::string, IssueDetails> issued;  // by serial number
  std::map<std::string, std::string> renews;   // likewise
  Revocations revoked;
  std::map<std::string, int64_t> followers;  // the time, by "ROLE NAME DIGEST"
};

struct Issued {
  std::string serial, role, name;
};

// Reads ledger.txt. A missing file is an empty ledger.
absl::StatusOr<Ledger> read_ledger(const std::string& dir);

// Reads issued.txt.
std::vector<Issued> read_issued(const std::string& dir);

// The serial numbers issued for this role and name. An empty name matches every name.
std::vector<std::string> issued_serials(const std::string& dir, Role role, const std::string& name);

// All return once the record is on disk. Unavailable: it could not be written.
absl::Status record_issues(const std::string& dir, const std::vector<CertificateRecord>& records);
absl::Status record_revocations(const std::string& dir, const Revocations& revocations);
absl::Status record_follower(const std::string& dir, const std::string& follower, int64_t time_s);

}  // namespace xce::net

#endif  // XCE_MODEL_TLS_LEDGER_H_
