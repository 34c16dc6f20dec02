// Prepares a JSON request that changes settings for its reader in model/json/json.h. The words
// "zero" and "all", and the name of a time zone, become the stored values. A limit of 0 and an empty
// list of what a queue allows throw BadRequest, because the stored value means the opposite of what
// they seem to say. Any thread.
#ifndef XCE_LIBXCE_CLIENT_JSON_SETTINGS_H_
#define XCE_LIBXCE_CLIENT_JSON_SETTINGS_H_

#include "model/json/json.h"

namespace xce::client {

JsonRequest settled_queue(JsonRequest request);
JsonRequest settled_reservation(JsonRequest request);
JsonRequest settled_policy(JsonRequest request);
JsonRequest settled_limits(JsonRequest request);

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_JSON_SETTINGS_H_
