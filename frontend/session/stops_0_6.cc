#include "frontend/session/stops_0_6.h"

#include <optional>
#include <utility>

#include "frontend/session/own_script.h"
#include "frontend/session/terminal.h"
#include "model/codes/steps.h"

namespace xce::cli {
namespace {

constexpr int kLostStepPauseMs = 250;  // a worker knows the cluster time to about 50 ms
constexpr int kStopOrderMs = 60'000;   // for the order to stop the job to reach this host

std::optional<Job> current_record(Session& session, JobId id) {
  client::JobPage page;
  if (client::job(session.ctx(), id, &page) < 0 || page.jobs.empty()) return std::nullopt;
  return std::move(page.jobs.front());
}

}  // namespace

void pause_after_refused_step(Session& session, JobId job) {
  if (!OwnScript::of(job)) return;
  const std::optional<Job> now = current_record(session, job);
  if (!now || !now->by_verdict) sleep_ms(kLostStepPauseMs);
}

void LostStepPause::note(const Job& record) {
  const StopCause stop = record.attempts->stop;
  if (stop == StopCause::kPreempted || stop == StopCause::kHung) job_interrupted_ = true;
  if (stop != StopCause::kNone || record.why == Why::kHostLost || record.why == Why::kLaunch ||
      record.reason.is(code::kStepJobEndedFirst))
    job_may_stop_ = true;
}

int LostStepPause::length_ms(Session& session, const Job& job) const {
  if (job_interrupted_) return kStopOrderMs;
  const std::optional<Job> now = job_may_stop_ ? current_record(session, job.id) : std::nullopt;
  if (!now || now->desired != Desired::kKill) return 0;
  const bool prolog_failed = now->attempts->outcome_why == Why::kLaunch;
  return prolog_failed || now->attempts->stop == StopCause::kHostLost ? kStopOrderMs
                                                                      : kLostStepPauseMs;
}

}  // namespace xce::cli
