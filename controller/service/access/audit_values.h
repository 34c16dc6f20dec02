// The old and new values in a line of the audit log. PURE.
#ifndef XCE_CONTROLLER_SERVICE_ACCESS_AUDIT_VALUES_H_
#define XCE_CONTROLLER_SERVICE_ACCESS_AUDIT_VALUES_H_

#include <cstddef>
#include <string>

#include "controller/state/queries/changes.h"

namespace xce::service {

struct AuditValues {
  // The items of a JSON list, with commas between them: {"object", "field", "old", "new"} for each
  // field that differs. A job's private fields are left out.
  std::string items;
  size_t left_out = 0;  // records that are not, or not completely, compared
};

AuditValues audit_values(const state::CommandChanges& changes);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_ACCESS_AUDIT_VALUES_H_
