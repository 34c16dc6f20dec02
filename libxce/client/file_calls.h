// The operations of xcecli_json that use file streams. They throw BadRequest, and with a null
// context only check the request. Results as in operations.h.
#ifndef XCE_LIBXCE_CLIENT_FILE_CALLS_H_
#define XCE_LIBXCE_CLIENT_FILE_CALLS_H_

#include "model/json/json.h"
#include "xce/client.h"

namespace xce::client {

// "login"
int login_json(const JsonRequest& request, Json* answer);
// "upload"
int upload_json(xcecli_ctx_t ctx, const JsonRequest& request, Json* answer);
// "joboutput"
int copy_output_json(xcecli_ctx_t ctx, const JsonRequest& request, Json* answer);

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_FILE_CALLS_H_
