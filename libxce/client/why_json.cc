#include "libxce/client/why_json.h"

#include <xce/errnox.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "common/base/json_parse.h"
#include "libxce/client/access.h"
#include "libxce/client/operations.h"
#include "libxce/client/ops.h"
#include "model/codes/client.h"
#include "model/codes/jobs.h"
#include "model/codes/scheduler.h"
#include "model/json/trial_job.h"

namespace xce::client {
namespace {

int ask_why(xcecli_ctx_t ctx, const std::string& subject, Json* answer) {
  constexpr size_t kMaxAnswerBytes = size_t{1} << 20;
  std::string text(kMaxAnswerBytes + 1, '\0');
  const int rc = xcecli_schedadmin(ctx, ("why " + subject).c_str(), text.data(), text.size());
  if (rc < 0) return rc;
  *answer = try_parse_json<Json>(text.c_str());
  return answer->contains("obstacles") ? 0 : refuse(kWrongAnswer, code::kUnexpectedReply());
}

// Only the controllers know who has held a job.
Json without_scheduler(const Job& job, JobId id) {
  Json obstacles = Json::array();
  if (job.state == JobState::kHeld) {
    const CodedText reason = job.reason.empty() ? code::kWaitingForRelease() : job.reason;
    obstacles.push_back({{"why", name_of(job.why)}, {"reason", reason.text()}});
    write_code("reason", reason, &obstacles.back());
  }
  return {{"job_id", id},
          {"queue", job.spec.queue},
          {"position", nullptr},
          {"estimated_start_time", nullptr},
          {"hosts", Json::array()},
          {"obstacles", std::move(obstacles)},
          {"suggestions", Json::array()},
          {"all_changes_tried", true}};
}

}  // namespace

int explain_job(xcecli_ctx_t ctx, JobId id, Json* answer) {
  JobPage page;
  if (const int rc = job(ctx, id, &page); rc < 0) return rc;
  if (page.jobs.empty()) return refuse(-E_XCE_NOENT, code::kNoSuchJob(id));
  const Job& found = page.jobs[0];
  if (found.state != JobState::kPending || found.spec.step) {
    *answer = without_scheduler(found, id);
  } else if (const int rc = ask_why(ctx, absl::StrCat(id), answer); rc < 0) {
    return rc;
  }
  (*answer)["state"] = name_of(found.state);
  return 0;
}

int explain_submission(xcecli_ctx_t ctx, const JobSpec& spec, Json* answer) {
  JobSpec tried = spec;
  if (tried.user.empty()) {
    AccessInfo access;
    if (const int rc = access_info(ctx, {}, &access); rc < 0) return rc;
    tried.user = caller_name(access);
  }
  const int rc = ask_why(ctx, trial_job_text(std::move(tried)), answer);
  if (rc >= 0) (*answer)["state"] = name_of(spec.hold ? JobState::kHeld : JobState::kPending);
  return rc;
}

std::string trial_job_text(JobSpec spec) { return json_text(trial_job_json(std::move(spec))); }

}  // namespace xce::client
