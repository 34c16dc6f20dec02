#include "frontend/launch/task_stops.h"

#include <csignal>
#include <utility>

#include "frontend/launch/task_records.h"
#include "model/types/verdicts.h"

namespace xce::cli {
namespace {

using stream::StopKind;

}  // namespace

bool has_lost_link(const Job& record) {
  if (record.state != JobState::kFailed) return record.state == JobState::kCompleted;
  return (record.why == Why::kExitCode || record.why == Why::kSignal) &&
         record.exit_signal != SIGKILL;
}

StopKind mark_from_record(const std::optional<Job>& record) {
  if (!record || record->spec.step == nullptr) return StopKind::kNone;
  if (record->state == JobState::kTimeout)
    return has_own_time_limit(record->spec) ? StopKind::kOther : StopKind::kTimeLimit;
  if (record->why != Why::kHostLost) return StopKind::kNone;
  return record->spec.recovery->no_kill ? StopKind::kOther : StopKind::kHostLost;
}

TaskStops::TaskStops(const Job& job) : job_(job) {
  if (job.spec.options->launch == Launch::kProgram) script_ = OwnScript::of(job.id);
}

void TaskStops::note_signal(int taken) {
  if (TaskSignals::without_marks(taken) != SIGTERM) return;
  got_sigterm_ = true;
  got_stop_ = got_stop_ || taken != SIGTERM;
}

void TaskStops::note_mark(StopKind kind, const std::string& host) {
  if (kind == StopKind::kNone) return;
  is_marked_ = true;
  if (!stream::stops_job(kind)) return;
  is_cut_short_ = is_cut_short_ || !got_stop_ || kind == StopKind::kHostLost;
  if (!is_in_script()) return;
  owes_verdict_ = true;
  relies_on_controllers_ = !script_->request_stop({kind, host});
}

// For any other loss, the entry that ends the record also orders the job to stop.
void TaskStops::note_missing_ends(const Job& record, bool was_linked, const std::string& host) {
  if (!is_in_script()) return;
  owes_verdict_ = true;
  if (was_linked && !job_.spec.recovery->no_kill && (is_missing(record) || has_lost_link(record)))
    script_->request_stop({StopKind::kHostLost, host});
}

// A script that is stopped by order or at its time limit gets the tasks' own code, so that its
// handler can tell whether they have saved their state.
int TaskStops::finish(Session& session, TaskSignals* signals, int tasks_code) {
  if (owes_verdict_) script_->await_verdict(session);
  for (const int taken : signals->take()) note_signal(taken);
  if (tasks_code != 0) return tasks_code;
  const bool is_unfinished =
      got_stop_ ? is_in_script() && script_->verdict() == StopKind::kHostLost : is_marked_;
  return is_cut_short_ || is_unfinished ? 128 + SIGTERM : 0;
}

}  // namespace xce::cli
