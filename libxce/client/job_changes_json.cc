#include "libxce/client/job_changes_json.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "libxce/client/job_changes.h"
#include "model/codes/requeues.h"
#include "model/json/forms.h"

namespace xce::client {
namespace {

void read_selection(JsonReader* in, JobsChange* change) {
  std::vector<std::string> causes;
  in->read_member({"ids"}, &change->ids);
  in->read_member({"arrays"}, &change->arrays);
  in->read_member({"tags"}, &change->filter.tags);
  in->read_member({"user"}, &change->filter.user);
  in->read_member({"states", kStates}, &change->filter.states);
  in->read_member({"causes"}, &causes);
  in->read_member({"downstream"}, &change->with_downstream);
  for (const std::string& cause : causes) {
    if (std::count(std::begin(kCauses), std::end(kCauses), cause.substr(0, cause.find(':'))) == 0) {
      throw BadRequest(code::kInvalidJsonValue("causes", "must be such as memory, time or exit:3"));
    }
    change->causes.insert(cause);
  }
  if (change->ids.empty() && change->arrays.empty() && change->filter.tags.empty()) {
    throw BadRequest(code::kChangeSelectsNothing());
  }
}

JobsChange read_jobs_change(const JsonRequest& from) {
  JsonReader in(from);
  JobsChange change;
  JobControl& control = change.control;
  read_selection(&in, &change);
  if (const JsonRequest* const changes = in.find("changes")) control = read_job_change(*changes);
  if (!in.read_member({"action"}, &control.action) || control.action > JobAction::kRequeueHold) {
    throw BadRequest(code::kInvalidJsonValue(
        "action", "must be kill, suspend, resume, hold, release, modify, requeue or requeue_hold"));
  }
  if (control.modify_mask != 0 && control.action < JobAction::kRequeue) {
    throw BadRequest(code::kInvalidJsonValue("changes", "must go with modify or requeue"));
  }
  control.replaces_args = in.read_member({"args"}, &control.args);
  if (in.read_member({"script"}, &control.script) && !absl::StartsWith(control.script, "#!")) {
    throw BadRequest(code::kScriptWithoutInterpreter());
  }
  in.read_member({"env", kPairs}, &control.variables);
  in.read_member({"archived_env", kPairs}, &control.environment);
  in.read_member({"precondition", kDigits}, &control.precondition);
  in.finish();
  return change;
}

}  // namespace

Json preview_json(const ChangePreview& preview) {
  Json json = Json::object();
  write_fields(preview, &json);
  return json;
}

int change_jobs_json(xcecli_ctx_t ctx, const JsonRequest& request, bool is_dry_run,
                     ChangeAnswer* answer) {
  const JobsChange change = read_jobs_change(request);
  if (ctx == nullptr) return 0;
  ChangePlan plan;
  Result result;
  const int rc =
      is_dry_run ? plan_change(ctx, change, &plan) : change_jobs(ctx, change, &plan, &result);
  if (rc < 0) return rc;
  if (is_dry_run) {
    answer->json = preview_json(plan.preview);
  } else {
    answer->json["changed"] = result.count;
    if (result.count != 0) answer->applied = plan.control;
    for (const JobEffect& one : plan.preview.effects) {
      const bool is_left_out = one.effect == xce::Effect::kRefused && result.message.empty();
      if (is_left_out && plan.notices.size() < kMaxRefusalsShown)
        plan.notices.push_back(one.message);
    }
    plan.notices.push_back(result.message);
  }
  answer->notices = std::move(plan.notices);
  return 0;
}

}  // namespace xce::client
