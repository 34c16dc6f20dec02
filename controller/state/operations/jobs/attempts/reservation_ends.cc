#include "controller/state/operations/jobs/attempts/reservation_ends.h"

#include <algorithm>
#include <initializer_list>
#include <utility>
#include <vector>

#include "controller/state/operations/jobs/admission/holds.h"
#include "controller/state/operations/jobs/attempts/stopping.h"
#include "controller/state/operations/site/reservations.h"
#include "model/codes/reasons.h"
#include "model/types/reservation.h"

namespace xce::state {
namespace {

std::vector<JobId> jobs_with_reservation(ApplyContext& context,
                                         std::initializer_list<JobState> states) {
  const JobTable& jobs = context.tables.jobs;
  std::vector<JobId> found;
  for (const JobState state : states) {
    for (const JobId id : jobs.of_state(state)) {
      context.count_progress();
      if (jobs.step_with(id) != nullptr) continue;
      const JobSpec& spec = jobs.find(id)->spec;
      if (!spec.step && !spec.options->reservation.empty()) found.push_back(id);
    }
  }
  return found;
}

// From version 0.8 on, only an attempt that was running at the upgrade may (upgrade_0_8.h).
bool may_outlast_reservation(const Tables& tables, const Job& job) {
  return tables.follows(rule::kOneBehavior) ? !job.slurm_rules : !tables.follows_slurm(job);
}

bool outlives_occurrence(const Job& job, const Timetable& times, int64_t now_ms) {
  if (times.next(job.placed_ms).end_ms <= now_ms) return true;
  // An update may have moved the end to before the placement.
  return times.repeats() && times.next(now_ms).start_ms > now_ms + kReservationSlackMs;
}

}  // namespace

void stop_jobs_of_ended_reservations(ApplyContext& context) {
  Tables& tables = context.tables;
  if (!tables.follows(rule::kReservationEnds)) return;
  if (std::none_of(tables.reservations.begin(), tables.reservations.end(),
                   [&](const auto& entry) { return entry.second.end_ms <= context.now_ms; })) {
    return;
  }
  for (const JobId id : jobs_with_reservation(
           context, {JobState::kStarting, JobState::kRunning, JobState::kSuspended})) {
    Job& job = tables.jobs.at(id);
    const Reservation* const named = named_reservation(tables, job.spec);
    if (named == nullptr || job.desired == Desired::kKill || may_outlast_reservation(tables, job) ||
        !outlives_occurrence(job, Timetable(*named), context.now_ms)) {
      continue;
    }
    job.desired = Desired::kKill;
    job.kill_signal = 0;
    job.reason = code::kStoppedAtReservationEnd(named->name);
    stop_attempt(context, job, StopCause::kTimeLimit);
  }
}

void hold_jobs_of_removed_reservations(ApplyContext& context) {
  if (context.reservations_removed.empty()) return;
  for (const JobId id : jobs_with_reservation(context, {JobState::kPending, JobState::kHeld})) {
    hold_if_reservation_is_gone(context, context.tables.jobs.at(id));
  }
}

}  // namespace xce::state
