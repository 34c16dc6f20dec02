// Changes a job or a host as `scontrol update` would.
#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "frontend/session/unstarted_hosts.h"
#include "model/codes/coded_status.h"
#include "model/codes/site.h"
#include "slurm/commands/host_update.h"
#include "slurm/rest/handlers.h"
#include "slurm/rest/job_pages.h"
#include "slurm/rest/update_fields.h"
#include "slurm/rest/writes.h"
#include "slurm/submit/submitting.h"
#include "slurm/submit/update_controls.h"
#include "submission/slurm/limit_words.h"

namespace xce::slurm::rest {
namespace {

// Makes it status 422 if the failure is about what was requested.
absl::Status refuse_update(Call& call, const absl::Status& failure) {
  const bool is_about_request = absl::IsInvalidArgument(failure) ||
                                absl::IsFailedPrecondition(failure) || absl::IsNotFound(failure) ||
                                (absl::IsResourceExhausted(failure) && is_final_refusal(failure));
  if (call.has_written && !is_outage(failure)) call.warn("a part of the request was applied");
  if (!is_about_request || coded_text_of(failure).is(code::kOperationIdReused)) return failure;
  return call.refuse(kUnprocessable, error_of_refusal(failure, call.why),
                     std::string(failure.message()));
}

absl::StatusOr<cli::Resolved> job_to_update(Call& call) {
  ASSIGN_OR_RETURN(const std::vector<StepRef> refs, parse_job_ids(call, call.argument));
  const auto is_single = [](const StepRef& ref) {
    return ref.step.empty() && (!ref.job.indices.has_value() || ref.job.indices->size() == 1);
  };
  if (refs.size() != 1 || !is_single(refs[0])) {
    return call.reject("specify one job, array or task");
  }
  ASSIGN_OR_RETURN(const NamedJobs named, jobs_to_control(call, refs));
  if (!named.jobs.empty()) return named.jobs[0];
  return call.refuse(kNotFound, invalid_job_id(), "there is no job " + call.argument);
}

absl::Status send_job_update(Call& call, JobUpdateRequest asked, const cli::Resolved& job) {
  if (absl::Status found = resolve_names(call.session(), &asked.update); !found.ok()) {
    call.why = Why::kBadDependency;
    return found;
  }
  ASSIGN_OR_RETURN(std::vector<JobControl> controls,
                   controls_for_update(call.session(), asked.update, job));
  if (asked.holds || asked.releases) {
    controls.emplace_back().action = asked.holds ? JobAction::kHold : JobAction::kRelease;
  }
  for (size_t i = 0; i < controls.size(); ++i) {
    const WriteKey key{i == 0 ? "" : absl::StrCat("#", i)};
    RETURN_IF_ERROR(send_control(call, controls[i], "change", {job}, key).status());
  }
  return absl::OkStatus();
}

// The host in the path, if the cluster has or can start it.
absl::StatusOr<std::optional<Host>> named_host(Call& call) {
  ASSIGN_OR_RETURN(std::vector<Host> hosts, cli::read_possible_hosts(call.session()));
  for (Host& host : hosts) {
    if (host.attrs.name == call.argument) return std::optional<Host>(std::move(host));
  }
  return std::optional<Host>();
}

// A repeated write changes nothing, so the host may since have been resumed, or drained by another
// request that lets its jobs finish.
bool is_drained_by(const HostUpdate& update, const Host& before, const Host& after) {
  if (update.action == HostUpdate::Action::kPowerDown) {
    return !after.instance_of_pool.empty() && after.instance_of_pool->draining();
  }
  return after.drained &&
         (after.drained_ms != before.drained_ms || after.drain_reason != before.drain_reason ||
          after.drain_reason == update.reason);
}

absl::Status evict_jobs(Call& call, const HostUpdate& update, const Host& before) {
  ASSIGN_OR_RETURN(const std::vector<HostEviction> evictions,
                   evictions_from(call.session(), call.argument));
  ASSIGN_OR_RETURN(const std::optional<Host> host, named_host(call));
  if (!host.has_value() || !is_drained_by(update, before, *host)) return absl::OkStatus();
  absl::Status failure;
  for (const HostEviction& eviction : evictions) {
    absl::Status sent =
        send_control(call, eviction.control, "stop", eviction.jobs, {"#evict", true}).status();
    if (is_outage(sent)) return sent;
    failure.Update(sent);
  }
  return failure;
}

absl::Status send_host_update(Call& call, const HostUpdate& update, const Host& host) {
  if (update.weight != 0) {
    ConfigChange change;
    change.put.host_weights.push_back({call.argument, update.weight});
    return send_write(call, "cannot change " + call.argument, change);
  }
  ASSIGN_OR_RETURN(const std::optional<Op> write, update.for_host(call.argument, &host));
  if (!write.has_value()) {
    call.warn(call.argument + " is already in this state");
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(send_write(call, "cannot change " + call.argument, *write));
  return update.stops_jobs ? evict_jobs(call, update, host) : absl::OkStatus();
}

}  // namespace

absl::StatusOr<json::Content> update_job(Call& call) {
  ASSIGN_OR_RETURN(const JsonRequest body, json_body(call));
  absl::StatusOr<JobUpdateRequest> asked =
      read_job_update(body, call.argument, call.request.now_ms);
  if (!asked.ok()) return call.reject(std::string(asked.status().message()));
  for (const std::string& warning : asked->warnings) call.warn(warning);
  ASSIGN_OR_RETURN(const cli::Resolved job, job_to_update(call));
  const absl::Status sent = send_job_update(call, *std::move(asked), job);
  if (!sent.ok()) return refuse_update(call, sent);
  return json::Content{json::Subject::kJobUpdate};
}

absl::StatusOr<json::Content> update_node(Call& call) {
  ASSIGN_OR_RETURN(const JsonRequest body, json_body(call));
  const absl::StatusOr<NodeUpdateRequest> asked = read_node_update(body, call.argument);
  if (!asked.ok()) return call.reject(std::string(asked.status().message()));
  for (const std::string& warning : asked->warnings) call.warn(warning);
  ASSIGN_OR_RETURN(const std::optional<Host> host, named_host(call));
  if (!host.has_value()) {
    const absl::Status unknown = absl::NotFoundError("there is no host " + call.argument);
    return call.refuse(kNotFound, error_of_refusal(unknown, Why::kBadHost),
                       std::string(unknown.message()));
  }
  if (asked->update.is_empty() && asked->update.weight == 0) return json::Content();
  const absl::Status sent = send_host_update(call, asked->update, *host);
  if (!sent.ok()) return refuse_update(call, sent);
  return json::Content();
}

}  // namespace xce::slurm::rest
