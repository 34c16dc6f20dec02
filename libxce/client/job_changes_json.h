// The JSON operations "jobchange" and "jobchange_dryrun". With a null context they only check the
// request. They throw BadRequest; results and errors are as in operations.h.
#ifndef XCE_LIBXCE_CLIENT_JOB_CHANGES_JSON_H_
#define XCE_LIBXCE_CLIENT_JOB_CHANGES_JSON_H_

#include <optional>
#include <vector>

#include "model/json/json.h"
#include "xce/client.h"

namespace xce::client {

Json preview_json(const ChangePreview& preview);

struct ChangeAnswer {
  Json json = Json::object();
  std::vector<CodedText> notices;
  std::optional<JobControl> applied;  // if it changed a job
};

int change_jobs_json(xcecli_ctx_t ctx, const JsonRequest& request, bool is_dry_run,
                     ChangeAnswer* answer);

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_JOB_CHANGES_JSON_H_
