// The body of a submission to Slurm's REST API, up to the job that it makes.
#include "common/base/json_depth.h"
#include "fuzz/fuzz.h"
#include "slurm/rest/job_request.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(xce::fuzz::view(data, size));
  if (xce::is_json_deeper_than(text, 8)) return 0;
  const auto body = xce::JsonRequest::parse(text, nullptr, /*allow_exceptions=*/false);
  if (!body.is_object()) return 0;
  const auto job =
      xce::slurm::rest::read_job_request(body, {"ann", "lab", 1000, 100}, 1796131200000);
  xce::fuzz::require(!absl::IsInternal(job.status()), "every field has an option");
  if (!job.ok() || job->around.dir.empty()) return 0;
  xce::Why why = xce::Why::kNone;
  const auto asked = submission_of(job->given, job->around, job->program, &why);
  if (!asked.ok()) return 0;
  xce::fuzz::require(asked->spec.work_dir[0] == '/', "its directory is absolute");
  xce::fuzz::require(asked->spec.user.empty(), "the request cannot choose the owner");
  return 0;
}
