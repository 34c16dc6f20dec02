// The scheduler's plan, as the JSON interface and REST give it.
#ifndef XCE_LIBXCE_CLIENT_PLAN_JSON_H_
#define XCE_LIBXCE_CLIENT_PLAN_JSON_H_

#include "model/json/json.h"
#include "xce/client.h"

namespace xce::client {

// Asks the active scheduler, and returns 0 or the error of xcecli_schedadmin.
int read_plan(xcecli_ctx_t ctx, Json* plan);

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_PLAN_JSON_H_
