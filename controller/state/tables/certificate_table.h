// The certificates that the cluster's authority has issued or revoked. PURE.
#ifndef XCE_CONTROLLER_STATE_TABLES_CERTIFICATE_TABLE_H_
#define XCE_CONTROLLER_STATE_TABLES_CERTIFICATE_TABLE_H_

#include <map>
#include <string>

#include "model/types/access.h"

namespace xce::state {

using CertificateTable = std::map<std::string, CertificateRecord>;  // by serial number

inline bool is_revoked(const CertificateTable& certificates, const std::string& serial) {
  const auto found = certificates.find(serial);
  return found != certificates.end() && found->second.revoked_s != 0;
}

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TABLES_CERTIFICATE_TABLE_H_
