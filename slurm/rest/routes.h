// The operations of Slurm's REST API. They use the readers and the option parser of the commands,
// but never the environment, the terminal or the process's own user. I/O; any thread.
#ifndef XCE_SLURM_REST_ROUTES_H_
#define XCE_SLURM_REST_ROUTES_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "slurm/rest/call.h"

namespace xce::slurm::rest {

struct Route {
  const char* method;
  const char* service;  // "slurm" or "slurmdb"
  const char* path;     // after the version: "job/{job_id}"
  const char* name;     // as in Slurm's operation IDs: "get_job"
  const char* summary;
  json::Subject subject;
  Handler handler;
  // Query parameters, separated by commas. Any other gives a warning.
  const char* parameters = "";
  const char* unsupported = "";  // they would change the answer, so they are refused
  // Unknown parameters are refused too, because one may have been meant to narrow a change.
  bool is_strict = false;
  JsonRequest (*body_schema)(JsonRequest* named) = nullptr;
};
absl::Span<const Route> routes();

// An answer, or a part of one.
struct Answer {
  int status = kOk;
  bool is_json = true;
  bool asked = false;  // whether the controllers were asked
  std::string text = {};
  std::string cursor = {};  // for the next part; "": this is the last
};
Answer plain_answer(int status, std::string text);

// Unavailable, or Unknown if a write may have been applied: the request should be repeated.
absl::StatusOr<Answer> answer(xcecli_ctx_t ctx, const Request& request);

}  // namespace xce::slurm::rest

#endif  // XCE_SLURM_REST_ROUTES_H_
