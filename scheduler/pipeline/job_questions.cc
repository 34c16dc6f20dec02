#include "scheduler/pipeline/job_questions.h"

#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "model/access/privacy.h"
#include "model/codes/access.h"
#include "model/codes/jobs.h"
#include "model/codes/scheduler.h"
#include "model/json/json.h"
#include "model/report/period.h"
#include "scheduler/pipeline/read_outlook.h"
#include "scheduler/pipeline/trial_job.h"
#include "scheduler/policy/explain/why.h"
#include "scheduler/policy/limits/quotas.h"
#include "scheduler/policy/placement/selector.h"

namespace xce::sched {
namespace {

// The first queue whose hosts could run the job, with those hosts.
PlannedStart start_if_idle(const View& view, const JobRecord& job) {
  std::optional<PlannedStart> start;
  std::optional<Reason> refusal;
  job.each_key([&](const ClassKey& key) {
    if (start) return;
    const Reason reason = explain_refusal(view, key, {Refusal::kHosts});
    if (reason.why == Why::kNoHost) {
      if (!refusal) refusal = reason;
      return;
    }
    start = {job.id, 0, 0, {}, view.name(key.queue)};
    const Where where = with_covered_spread(view, key, view.where(key), nullptr);
    std::vector<Share> hosts = select_if_idle(view.hosts(), key, where);
    if (hosts.empty()) hosts = select_if_idle(view.hosts(), key, where.with_most_hosts(0));
    for (const Share& share : hosts) start->hosts.push_back(share.host->name);
  });
  if (!start) throw BadRequest(code::kTrialJobCannotRun(refusal->words.code(), refusal->words));
  return *std::move(start);
}

Json json_of(const Explanation& answer) {
  Json obstacles = Json::array(), suggestions = Json::array();
  for (const Reason& reason : answer.obstacles) {
    obstacles.push_back({{"why", name_of(reason.why)}, {"reason", reason.words.text()}});
    write_code("reason", reason.words, &obstacles.back());
  }
  for (const Suggestion& change : answer.suggestions) {
    suggestions.push_back({{"option", change.option},
                           {"value", change.value},
                           {"estimated_start_time", report::utc_text(change.start_ms)}});
  }
  return {{"job_id", nullptr},
          {"queue", answer.queue},
          {"position", answer.position == 0 ? Json() : Json(answer.position)},
          {"estimated_start_time",
           answer.start ? Json(report::utc_text(answer.start->start_ms)) : Json()},
          {"hosts", answer.start ? Json(answer.start->hosts) : Json::array()},
          {"obstacles", std::move(obstacles)},
          {"suggestions", std::move(suggestions)},
          {"all_changes_tried", answer.is_complete}};
}

}  // namespace

std::string answer_try(SharedView* shared, int64_t now_ms, const EstimateLimits& limits,
                       const std::string& submission) {
  Forecast forecast(read_outlook(shared, now_ms, limits), limits);
  Job trial = read_trial_job(forecast.view(), submission);
  trial.spec.dependencies = std::vector<Dependency>();
  trial.spec.hold = false;
  const JobRecord& job = *forecast.view().find(forecast.submit(std::move(trial)));
  const std::optional<PlannedStart> planned = forecast.start_of(job.id, {}, kNever);
  const PlannedStart start = planned ? *planned : start_if_idle(forecast.view(), job);
  return json_text(Json{{"start_ms", start.start_ms},
                        {"hosts", start.hosts},
                        {"cpus", job.key.cpus()},
                        {"queue", start.queue}});
}

std::string answer_why(SharedView* shared, int64_t now_ms, const EstimateLimits& limits,
                       const Viewer& viewer, const std::string& subject) {
  JobId id = 0;
  const bool is_submitted = absl::SimpleAtoi(subject, &id);
  Forecast forecast(read_outlook(shared, now_ms, limits, is_submitted ? id : 0), limits);
  if (!is_submitted) id = forecast.submit(read_trial_job(forecast.view(), subject));
  const JobRecord* const job = forecast.view().find(id);
  if (job == nullptr || !sees_job(forecast.view(), viewer, job->key))
    throw BadRequest(code::kSchedulerLacksJob(id));
  // The obstacles of a job tell how much of its user's and account's limits is used.
  if (!authz::sees_usage(viewer, forecast.view().name(job->key.account),
                         forecast.view().name(job->key.user)))
    throw BadRequest(code::kHiddenJobDenied(id));
  Explanation explanation = explain_job(&forecast, id);
  if (viewer.is_restricted())
    for (Reason& reason : explanation.obstacles)
      reason.words = authz::without_other_jobs(reason.words);
  Json answer = json_of(explanation);
  if (is_submitted) answer["job_id"] = id;
  return json_text(answer);
}

}  // namespace xce::sched
