#include "slurm/rest/writes.h"

#include <string_view>

#include "absl/strings/str_cat.h"
#include "common/base/json_depth.h"
#include "common/base/json_parse.h"
#include "common/base/status_macros.h"
#include "frontend/session/series.h"
#include "libxce/client/change_checks.h"
#include "slurm/display/pending_tasks.h"
#include "slurm/submit/submitting.h"
#include "submission/slurm/words.h"

namespace xce::slurm::rest {
namespace {

constexpr int kMaxBodyDepth = 8;

int error_number_of(Why why) {
  switch (why) {
    case Why::kBadQueue: return 2000;
    case Why::kBadNodes: return 2006;
    case Why::kNoHost:
    case Why::kBadResources: return 2014;
    case Why::kBadHost: return 2018;
    case Why::kBadFeature: return 2029;
    case Why::kBadDependency: return 2038;
    case Why::kBadAccount: return 2045;
    case Why::kQueueLimit:
    case Why::kAccountLimit:
    case Why::kQosLimit: return 2050;
    case Why::kDeadline:
    case Why::kBadTime: return 2051;
    case Why::kBadReservation: return 2053;
    case Why::kBadQos: return 2066;
    case Why::kQueueStopped: return 2070;
    case Why::kBadArray: return 2081;
    default: return -1;
  }
}

std::string key_of_write(const Call& call, const std::string& suffix) {
  return absl::StrCat("slurm:", call.request.user, ":", call.request.key, suffix);
}

// A write that fails early leaves its ID to this thread's next one, which may be another user's.
void forget_key(Call& call) { xcecli_set_op_id(call.session().ctx(), nullptr); }

}  // namespace

absl::StatusOr<JsonRequest> json_body(Call& call) {
  const std::string_view text = call.request.body;
  JsonRequest body =
      is_json_deeper_than(text, kMaxBodyDepth) ? JsonRequest() : try_parse_json<JsonRequest>(text);
  if (body.is_object()) return absl::StatusOr<JsonRequest>(absl::in_place, std::move(body));
  return call.refuse(
      kBadRequest, {9001, "Failure during parsing"},
      absl::StrCat("the body must be a JSON object with at most ", kMaxBodyDepth, " levels"));
}

json::Error error_of_refusal(const absl::Status& refusal, Why why) {
  return {error_number_of(why), refusal_words(refusal, why)};
}

absl::StatusOr<NamedJobs> jobs_to_control(Call& call, const std::vector<StepRef>& refs) {
  ASSIGN_OR_RETURN(NamedJobs named, resolve_refs(call.session(), refs, IdUse::kShow));
  ASSIGN_OR_RETURN(const auto warnings,
                   warnings_about_omitted_tasks(call.session(), refs, named.jobs));
  for (const std::string& warning : warnings) call.warn(warning);
  for (const NamedPart& part : std::exchange(named.parts, {})) {
    if (part.number != 0 && !is_ended(part.job.state)) return call.reject(only_whole_job(part));
    named.jobs.push_back(part.whole());
  }
  return named;
}

std::string only_whole_job(const NamedPart& part) {
  return absl::StrCat("all parts of a heterogeneous job stop and change together, so specify job ",
                      part.job.id);
}

absl::StatusOr<int> send_control(Call& call, const JobControl& control, const char* verb,
                                 const std::vector<cli::Resolved>& targets, const WriteKey& key) {
  absl::Status failure;
  const auto keep = [&](const cli::Resolved&, const absl::Status& error) {
    if (!failure.ok() && (!is_outage(error) || absl::IsUnknown(failure))) return;
    failure = error;
    call.why = last_refusal();
  };
  const cli::ControlOutcome outcome = cli::control_jobs(
      call.session(), {control, verb, key_of_write(call, key.suffix), keep, key.is_per_job},
      targets);
  forget_key(call);
  call.has_written = call.has_written || outcome.changed != 0;
  // The notices of other actions say that nothing had to be done, which Slurm does not report.
  if (control.action == JobAction::kModify) {
    for (const std::string& notice : outcome.notices) call.warn(notice);
  }
  if (control.action == JobAction::kKill && outcome.changed != 0) {
    for (const Job& job :
         client::ended_series(call.session().ctx(), cli::possibly_recurring(outcome.accepted)))
      call.warn(client::end_of_series_text(job));
  }
  RETURN_IF_ERROR(failure);
  return outcome.changed;
}

absl::Status send_write(Call& call, const std::string& what, const Op& op) {
  Result result;
  const absl::StatusOr<int> sent = call.session().call(what, [&](xcecli_ctx_t ctx) {
    xce_op_id_t id;
    if (xce_op_id_of_key(key_of_write(call, "").c_str(), &id) == 0) xcecli_set_op_id(ctx, &id);
    return client::write(ctx, op, &result);
  });
  if (!sent.ok()) call.why = last_refusal();
  forget_key(call);
  RETURN_IF_ERROR(sent.status());
  call.has_written = true;
  if (!result.message.empty()) call.warn(result.message.text());
  return absl::OkStatus();
}

}  // namespace xce::slurm::rest
