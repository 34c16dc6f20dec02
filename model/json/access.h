// Rights, roles and tokens in JSON. The readers throw BadRequest.
#ifndef XCE_MODEL_JSON_ACCESS_H_
#define XCE_MODEL_JSON_ACCESS_H_

#include "model/json/json.h"
#include "model/types/access.h"

namespace xce {

// The viewer's and the policy's fields, "token", and "rights": by the name of each right that the
// caller has, whether it covers "own", "account" or "all".
Json access_json(const AccessInfo& info);
Json access_schema();
// The viewer in the result of access_json().
Viewer read_viewer(const JsonRequest& from);

// {"add": {"operators": ["ann"]}, "remove": {"private_data": ["jobs"]}}
ConfigChange read_access_change(const JsonRequest& from);
// {"action": "revoke", "id": "ci", "user": "ann"}
TokenControl read_token_control(const JsonRequest& from);

}  // namespace xce

#endif  // XCE_MODEL_JSON_ACCESS_H_
