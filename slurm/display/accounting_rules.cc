#include "slurm/display/accounting_rules.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "slurm/display/attempt_rows.h"
#include "slurm/display/completing.h"
#include "slurm/display/show.h"
#include "submission/slurm/when.h"
#include "submission/slurm/words.h"

namespace xce::slurm {
namespace {

// In Slurm 24.11, a job's ID adds no steps to those that were named before it, as in "17.1,17".
bool is_selected_step(const JobRow& row, const std::vector<StepRef>& refs) {
  bool names_other_step = false;
  for (const StepRef& ref : refs) {
    if (!names_job_of(row, ref)) continue;
    if (ref.step.empty()) return !names_other_step;
    if (names_step_of(row, ref)) return true;
    names_other_step = true;
  }
  return refs.empty();
}

// Slurm 24.11 does not look at steps then.
bool is_only_pending(const Window& window) {
  return window.states.size() == 1 && window.states[0] == "PENDING";
}

bool is_interruption(std::string_view state) {
  return state == "REQUEUED" || state == "PREEMPTED" || state == "NODE_FAIL";
}

}  // namespace

bool is_of_named_job(const JobRow& row, const std::vector<StepRef>& refs) {
  const auto names_it = [&row](const StepRef& ref) { return names_job_of(row, ref); };
  return refs.empty() || std::any_of(refs.begin(), refs.end(), names_it);
}

void AccountingRules::set_period(std::optional<int64_t> since_ms, std::optional<int64_t> until_ms,
                                 int64_t now_ms) {
  const bool by_state = !window.states.empty();
  const int64_t midnight_ms = parse_when("today", now_ms).value_or(now_ms);
  window.since_ms = since_ms.value_or(!refs.empty() ? 0 : by_state ? now_ms : midnight_ms);
  window.until_ms = until_ms.value_or(by_state && since_ms ? window.since_ms : now_ms);
  has_end = until_ms.has_value();
}

bool AccountingRules::is_in_period(const Job& job) const {
  if (refs.empty() || !window.states.empty()) return window.has(job);
  return (!is_ended(job.state) || job.end_ms >= window.since_ms) &&
         (!has_end || job.submit_ms <= window.until_ms);
}

bool AccountingRules::is_unrecorded_task(const Job& job) const {
  if (refs.empty() || job.state != JobState::kPending) return false;
  if (job.array_id == 0 || job.starts != 0) return false;
  return std::none_of(refs.begin(), refs.end(), [&job](const StepRef& ref) {
    return !ref.job.indices && (ref.job.id == job.array_id || ref.job.id == job.id);
  });
}

bool AccountingRules::selects_interrupted_runs() const {
  return std::any_of(window.states.begin(), window.states.end(), is_interruption);
}

std::optional<Job> AccountingRules::interrupted_run(
    const Job& job, const std::function<bool(const Job&)>& takes) const {
  std::optional<Job> newest;
  if (!selects_interrupted_runs()) return newest;
  for (Job& run : earlier_attempts(job)) {
    run = as_accounted(std::move(run));
    const std::string_view state = state_word(run);
    const bool selected = std::count(window.states.begin(), window.states.end(), state) != 0;
    if (selected && is_interruption(state) && takes(run)) newest = std::move(run);
  }
  return newest;
}

bool AccountingRules::lists_job(const JobRow& row) const {
  return is_only_pending(window) ? is_of_named_job(row, refs) : is_meant(row, refs);
}

bool AccountingRules::lists_step(const JobRow& row) const {
  if (!steps) return false;
  const bool too_early = is_ended(row.job.state) && row.job.end_ms < window.since_ms;
  const bool too_late = has_end && row.job.start_ms / 1000 > window.until_ms / 1000;
  if (too_early || too_late || is_only_pending(window)) return false;
  return is_selected_step(row, refs);
}

void AccountingRules::adjust(JobRow* row) const {
  Job& job = row->job;
  // Slurm's accounting has no CONFIGURING, and submitit takes an unknown state for the job's end.
  // Such a job has no start time yet, so --state also counts it as pending. Steps never wait.
  if (job.state == JobState::kStarting) {
    job.state = row->step.empty() ? JobState::kPending : JobState::kRunning;
  }
  if (!truncates) return;
  row->truncated = true;
  // The start stands in for a missing eligible time, which is not clipped.
  if (job.eligible_ms == 0) job.eligible_ms = job.start_ms;
  if (job.start_ms != 0) job.start_ms = std::max(job.start_ms, window.since_ms);
  job.end_ms = std::min(job.end_ms != 0 ? job.end_ms : row->facts->now_ms, window.until_ms);
}

}  // namespace xce::slurm
