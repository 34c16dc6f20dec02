// Roles, privacy, tokens and the audit log. client.capnp documents the fields. PURE.
#ifndef XCE_MODEL_TYPES_ACCESS_H_
#define XCE_MODEL_TYPES_ACCESS_H_

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "model/types/members.h"

namespace xce {

struct Bearer {
  XCE_MEMBERS(Bearer);
};

struct AccessPolicy {
  XCE_MEMBERS(AccessPolicy);
};

struct Viewer {
  XCE_MEMBERS(Viewer);

  bool is_restricted() const { return hides_jobs || hides_usage || hides_accounts; }
  bool coordinates(const std::string& account) const {
    return std::binary_search(coordinated.begin(), coordinated.end(), account);
  }
  bool sees_job(const std::string& owner, const std::string& account) const {
    return !hides_jobs || owner == user || coordinates(account);
  }
};

struct AccessInfo {
  XCE_MEMBERS(AccessInfo);
};

struct ApiToken {
  XCE_MEMBERS(ApiToken);
};

struct TokenControl {
  XCE_MEMBERS(TokenControl);
};

struct CertificateRecord {
  XCE_MEMBERS(CertificateRecord);
};

struct CertificateControl {
  XCE_MEMBERS(CertificateControl);
};

struct AuditQuery {
  XCE_MEMBERS(AuditQuery);
};

struct AuditDenial {
  XCE_MEMBERS(AuditDenial);
};

}  // namespace xce

#endif  // XCE_MODEL_TYPES_ACCESS_H_
