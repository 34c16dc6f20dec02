// Submits a job as sbatch would.
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "slurm/cluster_name.h"
#include "slurm/rest/handlers.h"
#include "slurm/rest/job_request.h"
#include "slurm/rest/writes.h"
#include "slurm/submit/submitting.h"
#include "submission/slurm/limit_words.h"
#include "submission/slurm/sizes.h"

namespace xce::slurm::rest {
namespace {

// Slurm 24.11 answers 500 to a job that its controller refuses, and 26.05 answers 422.
absl::Status refuse_job(Call& call, json::Error error, absl::string_view cause) {
  return call.refuse(call.version() <= 42 ? kInternalError : kUnprocessable, std::move(error),
                     absl::StrCat("Batch job submission failed: ", cause));
}

absl::Status refuse_job(Call& call, const absl::Status& refusal, Why why) {
  return refuse_job(call, error_of_refusal(refusal, why), refusal.message());
}

absl::StatusOr<JobRequest> checked_request(Call& call, const JsonRequest& body) {
  const Request& request = call.request;
  const Submitter submitter{request.user, call.document.group, request.uid, request.gid,
                            request.client};
  absl::StatusOr<JobRequest> job = read_job_request(body, submitter, request.now_ms);
  if (!job.ok()) return call.reject(std::string(job.status().message()));
  for (json::Note& warning : job->warnings) call.warn(warning.description, warning.source);
  if (job->around.dir.empty()) {
    return refuse_job(
        call, {2063, "Job cannot be submitted without the current working directory specified."},
        "current_working_directory is required");
  }
  if (job->around.environment.empty()) {
    return refuse_job(call, {2019, "I/O error writing script/environment to file"},
                      "environment is required, and needs at least one variable");
  }
  return job;
}

absl::StatusOr<JobSpec> spec_of_request(Call& call, JobRequest job) {
  if (const absl::Status ours = check_clusters(job.given.text("clusters")); !ours.ok())
    return call.reject(std::string(ours.message()));
  if (needs_hosts(job.given) || job.parts > 1)
    RETURN_IF_ERROR(add_cluster(call.session(), &job.around));
  Why why = Why::kNone;
  auto asked = submission_of(job.given, job.around, std::move(job.program), &why);
  if (!asked.ok() && why == Why::kNone) return call.reject(std::string(asked.status().message()));
  if (!asked.ok()) return refuse_job(call, asked.status(), why);
  settle_script_files(&asked->spec);
  const absl::Status found = complete_submission(call.session(), &*asked);
  for (const std::string& warning : asked->warnings) call.warn(warning);
  if (absl::IsInvalidArgument(found)) return refuse_job(call, found, Why::kBadDependency);
  RETURN_IF_ERROR(found);
  return std::move(asked->spec);
}

// The job itself may differ between repetitions, for example with a begin_time of "now+60".
uint64_t hash_of_request(const JsonRequest& body) {
  JobSpec spec;
  spec.body = std::make_shared<const JobBody>(JobBody{body.dump()});
  return client::body_hash(std::move(spec));
}

absl::Status send_job(Call& call, JobSpec spec, const JsonRequest& body) {
  spec.user = call.request.user;
  spec.uid = call.request.uid;
  spec.gid = call.request.gid;
  spec.submit_key = call.request.key;
  spec.body_hash = hash_of_request(body);
  Result result;
  const auto write = [&](xcecli_ctx_t ctx) { return client::write(ctx, spec, &result); };
  absl::Status status = call.session().call("", write).status();
  call.document.submitted = result.job;
  call.document.message = result.message.text();
  if (status.ok() || absl::IsUnavailable(status) || absl::IsUnknown(status)) return status;
  xce_error_t last{};
  xcecli_last_error(&last);
  if (absl::IsAlreadyExists(status)) {
    call.document.submitted = last.job;
    if (last.same_body) return absl::OkStatus();
    return call.refuse(kUnprocessable, {2011, "Duplicate job id"},
                       absl::StrCat("this Idempotency-Key was used for another request, which "
                                    "created job ",
                                    last.job));
  }
  const Why why = last_refusal();
  // Any other ResourceExhausted becomes 503, which the server repeats.
  const bool is_over_limit = absl::IsResourceExhausted(status) && is_final_refusal(status);
  const bool is_about_job = why != Why::kNone || is_over_limit || absl::IsNotFound(status) ||
                            absl::IsFailedPrecondition(status) || absl::IsInvalidArgument(status);
  return is_about_job ? refuse_job(call, status, why) : status;
}

// A request that was accepted can be refused later, for example when its deadline is near. The
// controllers look up the key first, and otherwise refuse a job that has nothing to run.
absl::Status refuse_unless_repeated(Call& call, const absl::Status& refusal,
                                    const JsonRequest& body) {
  if (call.request.key.empty() || call.document.errors.empty()) return refusal;
  const auto errors = std::exchange(call.document.errors, {});
  const int http_status = std::exchange(call.status, kOk);
  JobSpec nothing;
  nothing.body = std::make_shared<const JobBody>();
  absl::Status sent = send_job(call, std::move(nothing), body);
  if (call.document.submitted != 0 || absl::IsUnavailable(sent) || absl::IsUnknown(sent))
    return sent;
  call.document.errors = errors;
  call.document.message.clear();
  call.status = http_status;
  return refusal;
}

}  // namespace

absl::StatusOr<json::Content> submit_job(Call& call) {
  ASSIGN_OR_RETURN(const JsonRequest body, json_body(call));
  ASSIGN_OR_RETURN(JobRequest job, checked_request(call, body));
  absl::StatusOr<JobSpec> spec = spec_of_request(call, std::move(job));
  RETURN_IF_ERROR(spec.ok() ? send_job(call, *std::move(spec), body)
                            : refuse_unless_repeated(call, spec.status(), body));
  return json::Content{json::Subject::kSubmission};
}

}  // namespace xce::slurm::rest
