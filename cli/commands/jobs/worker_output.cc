#include "cli/commands/jobs/worker_output.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "frontend/session/exit_code.h"
#include "model/text/words.h"
#include "model/types/job_output.h"

namespace xce::cli {

bool has_output(const Job& job) { return job.start_ms != 0 || output_place(job).is_earlier; }

ReadOutput worker_output(Session& session, JobId job, Stream stream, OutputRange range) {
  return [=, &session](uint64_t offset, uint32_t limit) -> absl::StatusOr<std::string> {
    if (offset >= range.end - range.begin) return std::string();
    offset += range.begin;
    limit = static_cast<uint32_t>(std::min<uint64_t>(limit, range.end - offset));
    const std::string what = absl::StrCat("cannot read the output of job ", job);
    ASSIGN_OR_RETURN(OutputChunk chunk,
                     session.read<OutputChunk>(what, [&](xcecli_ctx_t ctx, OutputChunk* to) {
                       return client::output(ctx, {job, stream, offset, limit, 0}, to);
                     }));
    if (chunk.status == 0) return std::move(chunk.data);
    return absl::Status(code_of(chunk.status),
                        absl::StrCat(what, ": ", printable(chunk.message.text())));
  };
}

}  // namespace xce::cli
