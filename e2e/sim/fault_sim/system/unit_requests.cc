// Changes of jobs that go through a dry run, including requeues of a tag's failures.
#include "absl/strings/str_cat.h"
#include "e2e/sim/fault_sim/system/job_maker.h"
#include "e2e/sim/fault_sim/system/requests.h"
#include "libxce/client/job_changes.h"
#include "model/codes/requeues.h"

namespace xce::sim {
namespace {

bool repeats_a_job(const ChangePreview& preview) {
  for (const JobEffect& one : preview.effects) {
    if (one.effect == Effect::kRepeated) return true;
  }
  return false;
}

// A job that another one of the caller's has needed, or else the job of the request.
JobId choose_prerequisite(Caller& caller) {
  for (const auto& [id, job] : caller.scene.history.jobs) {
    if (job.record.spec.user != caller.client.who().user || is_waiting(job.record.state)) continue;
    for (const Dependency& on : job.record.spec.dependencies) {
      if (on.job != 0) return on.job;
    }
  }
  return caller.job;
}

// As the dashboard does, whose user takes a while to confirm, and may do so twice.
int confirm_dry_run(Caller& caller, client::JobsChange change) {
  xcecli_ctx_t context = caller.client.context();
  client::ChangePlan seen;
  if (const int status = client::plan_change(context, change, &seen); status < 0) return status;
  Process::sleep(caller.random.below(2 * kSecond));
  change.control.precondition = seen.preview.digest;
  client::ChangePlan plan;
  Result result;
  const int status = client::change_jobs(context, change, &plan, &result);
  if (status < 0 && client::last_failure(status).is(code::kPreconditionFailed)) {
    caller.scene.report.coverage.count(Situation::kOutdatedDryRun);
  }
  if (status <= 0 || !repeats_a_job(seen.preview)) return status;
  Process::sleep(caller.random.below(5 * kSecond));
  if (client::change_jobs(context, change, &plan, &result) > 0) {
    caller.scene.findings.broken(Rule::kKeys, "two requeues about job ", caller.job,
                                 " were accepted with one precondition");
  }
  return status;
}

}  // namespace

int control_after_dry_run(Caller& caller, JobControl control, std::string* details) {
  client::JobsChange change;
  if (control.action == JobAction::kRequeue && caller.random.one_in(3)) {
    change.filter.tags = {one_of(caller.random, kRunTags)};
    change.filter.user = caller.client.who().user;
    change.filter.states = kEndedStates & ~(1U << static_cast<int>(JobState::kCompleted));
    absl::StrAppend(details, ", or rather the failures of ", change.filter.tags[0]);
  } else if (control.action == JobAction::kRequeue) {
    change.ids = {choose_prerequisite(caller)};
    if (change.ids != control.ids) absl::StrAppend(details, ", or rather job ", change.ids[0]);
  } else {
    change.ids = control.ids;
  }
  control.ids.clear();
  change.control = std::move(control);
  absl::StrAppend(details, " after a dry run");
  if (caller.random.one_in(2)) return confirm_dry_run(caller, change);
  client::ChangePlan plan;
  Result result;
  return client::change_jobs(caller.client.context(), change, &plan, &result);
}

}  // namespace xce::sim
