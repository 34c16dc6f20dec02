// Records issued and revoked certificates. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_SITE_CERTIFICATES_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_SITE_CERTIFICATES_H_

#include "controller/state/tables/tables.h"

namespace xce::state {

// Adds all records or none. The result's count is the number of records that changed.
Result record_certificates(ApplyContext& context, const Command& command,
                           const CertificateControl& control);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_SITE_CERTIFICATES_H_
