// How a person without a certificate gets one. The program makes a key in memory and shows its public
// half to a voucher: a daemon that finds out who asks, and signs a short-lived certificate
// (docs/internals/requests.md). I/O; any thread.
//
// One line goes each way:
//   to the local socket   "key BASE64"         the kernel names the user
//   to a controller       "munge CREDENTIAL"   munge names the user; the payload is the line above
//   back                  "chain BASE64", or the words of a refusal
#ifndef XCE_MODEL_TLS_VOUCHER_H_
#define XCE_MODEL_TLS_VOUCHER_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"

namespace xce::net {

// Begins TlsFiles::cert where it lists vouchers: "vouchers:ctl1:9989,/run/xce/voucher".
inline constexpr char kVouchers[] = "vouchers:";
inline constexpr int kVouchedLifeS = 12 * 3600;

struct Vouched {
  std::string chain;   // certificates in PEM
  bool local = false;  // else it came over a connection that nothing protects
};
// Asks the vouchers in their order; those on the network only where munge runs. Unavailable: none has
// vouched; says what to do.
absl::StatusOr<Vouched> ask_vouchers(const std::string& vouchers, const std::string& open_key);

// ---- the voucher's side

struct Applicant {
  uint32_t uid = 0, gid = 0;
  std::string open_key;  // PEM
};
// Who has sent this line on this socket. Unauthenticated: that cannot be told.
absl::StatusOr<Applicant> read_applicant(int fd, const std::string& line);
std::string answer_line(const absl::StatusOr<std::string>& chain);

}  // namespace xce::net

#endif  // XCE_MODEL_TLS_VOUCHER_H_
