#include "frontend/launch/task_stops.h"

#include <xce/config.h>

#include <csignal>
#include <utility>
#include <vector>

#include "frontend/launch/task_records.h"
#include "frontend/session/terminal.h"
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

TaskStops::TaskStops(const Job& job, bool owns_job)
    : job_(job), is_in_allocation_(!owns_job && job.spec.options->launch == Launch::kHold) {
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
  owes_verdict_ = owes_verdict_ || is_in_allocation_;
  if (!stream::stops_job(kind)) return;
  is_cut_short_ = is_cut_short_ || !got_stop_ || kind == StopKind::kHostLost;
  if (is_in_allocation_) relies_on_controllers_ = true;
  if (!is_in_script()) return;
  owes_verdict_ = true;
  relies_on_controllers_ = !script_->request_stop({kind, host});
}

// For any other loss, the entry that ends the record also orders the job to stop.
void TaskStops::note_missing_ends(const Job& record, bool was_linked, const std::string& host) {
  owes_verdict_ = is_in_script() || is_in_allocation_;
  if (!is_in_script()) return;
  if (was_linked && !job_.spec.recovery->no_kill && (is_missing(record) || has_lost_link(record)))
    script_->request_stop({StopKind::kHostLost, host});
}

// If the allocation's command exited before the first host has the order, the job would complete.
void TaskStops::await_stop_of_allocation(Session& session, TaskSignals* signals) {
  constexpr int kLookMs = 100, kAnswerMs = 1000;
  for (; interrupted() == 0; sleep_ms(kLookMs)) {
    client::JobPage page;
    xcecli_set_deadline(session.ctx(), kAnswerMs);
    const int rc = client::job(session.ctx(), job_.id, &page);
    xcecli_set_deadline(session.ctx(), 0);
    bool is_interrupted = false;
    for (const int taken : signals != nullptr ? signals->take() : std::vector<int>()) {
      note_signal(taken);
      is_interrupted = is_interrupted || TaskSignals::without_marks(taken) == SIGINT;
    }
    if (is_interrupted || got_sigterm_) return;
    if (rc < 0 && rc != -E_XCE_NOENT && signals != nullptr) continue;
    if (page.jobs.empty()) return;
    const Job& job = page.jobs.front();
    if (!job.by_verdict || !has_hosts(job.state) || job.desired != Desired::kKill ||
        job.attempts->stopping_ms != 0 || job.attempts->outcome != JobState::kPending)
      return;
  }
}

void TaskStops::await_script(Session& session) {
  if (owes_verdict_ && is_in_script()) script_->await_verdict(session);
}

void TaskStops::note_refusal(Session& session) {
  if (is_in_allocation_) await_stop_of_allocation(session, /*signals=*/nullptr);
}

// A script that is stopped by order or at its time limit gets the tasks' own code, so that its
// handler can tell whether they have saved their state.
int TaskStops::finish(Session& session, TaskSignals* signals, int tasks_code) {
  await_script(session);
  if (owes_verdict_ && is_in_allocation_) await_stop_of_allocation(session, signals);
  for (const int taken : signals->take()) note_signal(taken);
  if (tasks_code != 0) return tasks_code;
  const bool is_unfinished =
      got_stop_ ? is_in_script() && script_->verdict() == StopKind::kHostLost : is_marked_;
  return is_cut_short_ || is_unfinished ? 128 + SIGTERM : 0;
}

}  // namespace xce::cli
