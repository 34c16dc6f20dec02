// The JSON operations "jobchange" and "jobchange_dryrun". With a null context they only check the
// request. They throw BadRequest; results and errors are as in operations.h.
#ifndef XCE_LIBXCE_CLIENT_JOB_CHANGES_JSON_H_
#define XCE_LIBXCE_CLIENT_JOB_CHANGES_JSON_H_

#include <vector>

#include "model/json/json.h"
#include "xce/client.h"

namespace xce::client {

Json preview_json(const ChangePreview& preview);

int change_jobs_json(xcecli_ctx_t ctx, const JsonRequest& request, bool is_dry_run, Json* answer,
                     std::vector<CodedText>* notices);

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_JOB_CHANGES_JSON_H_
