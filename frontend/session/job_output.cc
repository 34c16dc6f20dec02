#include "frontend/session/job_output.h"

#include <xce/errnox.h>

#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "frontend/session/exit_code.h"
#include "frontend/session/terminal.h"
#include "model/text/words.h"
#include "model/types/job_output.h"

namespace xce::cli {

files::CallCluster calls_of(Session& session, const std::string& what, bool follows) {
  return [&session, what, follows](const std::function<int(xcecli_ctx_t)>& op) {
    bool away = false;  // the worker, not the controllers: the job may end without it
    const auto once = [&](xcecli_ctx_t ctx) {
      const int rc = op(ctx);
      away = rc == -E_XCE_BUSY;
      return away ? 0 : rc;
    };
    RETURN_IF_ERROR((follows ? session.follow(what, 0, once) : session.call(what, once)).status());
    return away ? session.error(what, -E_XCE_BUSY) : absl::OkStatus();
  };
}

absl::StatusOr<OutputChunk> JobOutput::read(const Job& job, const OutputRequest& request,
                                            bool follows) {
  const std::string what = absl::StrCat("cannot read the output of job ", request.job);
  ASSIGN_OR_RETURN(OutputChunk chunk,
                   streams_.read(calls_of(*session_, what, follows), job, request));
  if (chunk.status != 0) {
    const std::string detail =
        chunk.message.empty() ? xce_strerror(chunk.status) : printable(chunk.message.text());
    return absl::Status(code_of(chunk.status), absl::StrCat(what, ": ", detail));
  }
  if (!chunk.host.empty() && replaced_hosts_.insert(*output_place(job).host).second)
    complain(absl::StrCat("host ", *output_place(job).host,
                          " is not available; reading the output on ", chunk.host));
  return chunk;
}

}  // namespace xce::cli
