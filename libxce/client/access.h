// Reads of rights, tokens and the audit log. Results and errors are as in operations.h.
#ifndef XCE_LIBXCE_CLIENT_ACCESS_H_
#define XCE_LIBXCE_CLIENT_ACCESS_H_

#include <string>
#include <vector>

#include "model/types/access.h"
#include "xce/client.h"

namespace xce::client {

// The caller's rights, and the state of `token` unless its ID is empty.
int access_info(xcecli_ctx_t ctx, const ApiToken& token, AccessInfo* out);
// The user for whom the controllers take the caller, which a certificate may name. If `access` is
// empty, because it could not be read, this is the process's user.
std::string caller_name(const AccessInfo& access);
// The unexpired tokens of a user; "": of the caller; "*": of all users.
int tokens(xcecli_ctx_t ctx, const std::string& user, std::vector<ApiToken>* out);
// The issued and revoked certificates, by serial number. Only for administrators.
int certificates(xcecli_ctx_t ctx, std::vector<CertificateRecord>* out);
// For an API server, on behalf of the person whom it denied.
int report_denial(xcecli_ctx_t ctx, const AuditDenial& denial);

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_ACCESS_H_
