// What the handlers that write share. Each write is sent under the request's key, so that a
// repetition changes nothing. I/O; any thread.
#ifndef XCE_SLURM_REST_WRITES_H_
#define XCE_SLURM_REST_WRITES_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "frontend/session/job_control.h"
#include "slurm/display/show.h"
#include "slurm/rest/call.h"

namespace xce::slurm::rest {

// Refuses the call unless its body is a JSON object.
absl::StatusOr<JsonRequest> json_body(Call& call);

// Slurm's error for a write that the controllers have refused.
json::Error error_of_refusal(const absl::Status& refusal, Why why);

// What the IDs name, with whole jobs instead of parts. As in the commands, the first part of a
// heterogeneous job represents the job. Rejects the call if it names another unfinished part.
absl::StatusOr<NamedJobs> jobs_to_control(Call& call, const std::vector<StepRef>& refs);
// The message of that refusal.
std::string only_whole_job(const NamedPart& part);

// Distinguishes the writes of one request. The first has no suffix, so that the controllers refuse
// a key that is used for another request.
struct WriteKey {
  std::string suffix = {};
  bool is_per_job = false;
};

// Returns how many jobs were changed, or one of the errors. Notices and ended series become
// warnings. Sets Call::why after a refusal. `verb` is for messages: "cancel".
absl::StatusOr<int> send_control(Call& call, const JobControl& control, const char* verb,
                                 const std::vector<cli::Resolved>& targets, const WriteKey& key);
// The same for the first write of a request, if it is about something else than jobs.
absl::Status send_write(Call& call, const std::string& what, const Op& op);

// Whether the server repeats a request after this failure.
inline bool is_outage(const absl::Status& failure) {
  return absl::IsUnavailable(failure) || absl::IsUnknown(failure);
}

}  // namespace xce::slurm::rest

#endif  // XCE_SLURM_REST_WRITES_H_
