// Finds when the first of the cluster's certificates runs out, for the metrics. PURE.
#ifndef XCE_CONTROLLER_SERVICE_ADMIN_CERTIFICATE_EXPIRY_H_
#define XCE_CONTROLLER_SERVICE_ADMIN_CERTIFICATE_EXPIRY_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "controller/state/tables/certificate_table.h"
#include "model/types/host.h"

namespace xce::service {

// A holder lasts as long as its newest unrevoked certificate. Workers whose hosts have been removed
// do not count.
class CertificateExpiry {
 public:
  // Reads a bounded number of records. The result changes whenever all have been read.
  void scan(const state::CertificateTable& certificates, const std::map<std::string, Host>& hosts);

  // The earliest end among the holders of each role, in seconds since the epoch.
  const std::map<Role, int64_t>& earliest_s() const { return earliest_s_; }

 private:
  std::string next_serial_;
  std::map<std::pair<Role, std::string>, int64_t> latest_s_;  // by holder, of the records so far
  std::map<Role, int64_t> earliest_s_;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_ADMIN_CERTIFICATE_EXPIRY_H_
