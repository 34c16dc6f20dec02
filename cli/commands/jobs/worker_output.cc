#include "cli/commands/jobs/worker_output.h"

#include <algorithm>
#include <string>
#include <utility>

#include "common/base/status_macros.h"
#include "model/types/job_output.h"

namespace xce::cli {

bool has_output(const Job& job) { return job.start_ms != 0 || output_place(job).is_earlier; }

ReadOutput worker_output(JobOutput& output, const Job& job, Stream stream, OutputRange range) {
  return [stream, range, &output, &job](uint64_t offset,
                                        uint32_t limit) -> absl::StatusOr<std::string> {
    if (offset >= range.end - range.begin) return std::string();
    offset += range.begin;
    limit = static_cast<uint32_t>(std::min<uint64_t>(limit, range.end - offset));
    ASSIGN_OR_RETURN(OutputChunk chunk,
                     output.read(job, {job.id, stream, offset, limit, 0}, false));
    return std::move(chunk.data);
  };
}

}  // namespace xce::cli
