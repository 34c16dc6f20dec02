#include "controller/state/operations/jobs/admission/deadlines.h"

#include <algorithm>
#include <utility>

#include "controller/state/operations/jobs/attempts/moves.h"
#include "controller/state/operations/jobs/steps/failed_tasks.h"
#include "model/codes/reasons.h"

namespace xce::state {
namespace {

constexpr size_t kMaxOverduePerTick = 10'000;

}  // namespace

bool end_if_overdue(ApplyContext& context, JobId id) {
  const Job& record = *context.tables.jobs.find(id);
  if (record.spec.options->deadline_ms == 0 || context.now_ms <= latest_start_ms(record.spec)) {
    return false;
  }
  Job& job = context.tables.jobs.at(record.id);
  job.why = Why::kDeadline;
  end_job(context, job, JobState::kKilled, context.now_ms, code::kDeadlineMissed());
  return true;
}

void limit_to_deadline(const ApplyContext& context, Job& job) {
  const JobOptions& options = job.spec.options;
  if (options.deadline_ms == 0) return;
  const int64_t minutes = (options.deadline_ms - context.now_ms) / 60'000;
  const int64_t left_s = std::max<int64_t>(minutes * 60, std::max(options.min_time_s, 1U));
  uint32_t& limit_s = job.spec.time_limit_s;
  if (options.min_time_s != 0 && left_s < (limit_s == 0 ? UINT32_MAX : limit_s)) {
    limit_s = static_cast<uint32_t>(left_s);
  }
}

void end_overdue_jobs(ApplyContext& context) {
  const auto& waiting = context.tables.jobs.by_latest_start();
  for (size_t ended = 0; ended < kMaxOverduePerTick && !waiting.empty(); ++ended) {
    const JobId id = waiting.begin()->second;
    if (!end_if_overdue(context, id) && !stop_avoiding_if_due(context, id)) return;
  }
}

}  // namespace xce::state
