// Why a job waits, or would wait, as `xce why`, the JSON interface and REST give it.
// docs/reference/json.md describes the answer.
#ifndef XCE_LIBXCE_CLIENT_WHY_JSON_H_
#define XCE_LIBXCE_CLIENT_WHY_JSON_H_

#include <string>

#include "model/json/json.h"
#include "xce/client.h"

namespace xce::client {

// Both ask the active scheduler, and return 0 or the error of a call.
int explain_job(xcecli_ctx_t ctx, JobId id, Json* answer);
// Submits nothing. A job without a user is the caller's.
int explain_submission(xcecli_ctx_t ctx, const JobSpec& spec, Json* answer);

// The job as the scheduler's questions take it, without its script and environment. It needs a user.
std::string trial_job_text(JobSpec spec);

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_WHY_JSON_H_
