#include "e2e/sim/fault_sim/system/srun.h"

#include "model/codes/steps.h"
#include "model/types/verdicts.h"

namespace xce::sim {
namespace {

using stream::StopKind;

constexpr uint64_t kLookEvery = 40 * kMs;

}  // namespace

Srun::Srun(Scene* scene, const AttemptFacts* attempt, const JobSpec& spec, const Result& step)
    : scene_(*scene), attempt_(*attempt), has_own_limit_(spec.time_limit_s != 0), step_(step) {}

// The answer does not depend on the marks alone, so that a missing mark is found.
bool Srun::has_stopped_task() {
  bool found = false;
  for (const Execution& task : attempt_.executions) {
    if (task.record < step_.job || task.record >= step_.job + step_.count || task.alive() ||
        task.was_killed)
      continue;
    if (stream::stops_job(task.stop) && !stream::stops_job(request_.kind)) {
      request_ = {task.stop, task.host};
      scene_.report.coverage.count(Situation::kStopRequest);
    }
    const bool stopped = task.stop != StopKind::kNone || (task.got_sigterm && !attempt_.signalled);
    found = found || (stopped && !has_own_limit_ && !attempt_.spec.recovery->no_kill);
  }
  return found || stream::stops_job(request_.kind);
}

bool Srun::has_lost_record() const {
  if (attempt_.stop_ordered == 0) return false;
  for (JobId id = step_.job; id < step_.job + step_.count; ++id) {
    const Job* const row = scene_.state.job(id);
    if (row == nullptr || !is_ended(row->state) || row->state == JobState::kCompleted) continue;
    if (row->attempts->stop != StopCause::kNone) return true;
    if ((row->why == Why::kLaunch || row->why == Why::kHostLost) &&
        !attempt_.spec.recovery->no_kill)
      return true;
  }
  return false;
}

// As OwnScript::await_verdict().
bool Srun::may_return() {
  ComputeHost& host = *scene_.hosts.at(attempt_.hosts.front());
  if (host.ask_shepherd(attempt_.job, attempt_.number, request_) != StopKind::kNone) return true;
  const Job* const job = scene_.state.job(attempt_.job);
  return job == nullptr || job->attempt != attempt_.number ||
         !(stream::stops_job(request_.kind) ? lacks_verdict(*job) : awaits_verdict(*job));
}

bool Srun::returns_for_stop(const std::function<bool()>& is_over) {
  for (; !is_over(); Process::sleep(kLookEvery)) {
    const bool refused = step_.message.is(code::kStepJobBeingKilled);
    const bool stopped = has_stopped_task();
    if (refused || (stopped && !stream::stops_job(request_.kind))) return true;
    if ((stopped || has_lost_record()) && may_return()) return true;
  }
  return false;
}

}  // namespace xce::sim
