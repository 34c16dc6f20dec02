#include "slurm/display/job_times.h"

#include <algorithm>

namespace xce::slurm {
namespace {

// The eligible time, without regard to the array's limit.
int64_t ready_time_ms(const Job& job) {
  if (job.state == JobState::kHeld) return 0;
  if (job.eligible_ms == 0) return is_waiting(job.state) ? 0 : job.start_ms;
  return std::max(job.eligible_ms, job.spec.options->begin_ms);
}

}  // namespace

int64_t eligible_time_ms(const Job& job) {
  return is_waiting(job.state) && job.why == Why::kArrayLimit ? 0 : ready_time_ms(job);
}

int64_t accrue_time_ms(const Job& job) { return job.why == Why::kBegin ? 0 : ready_time_ms(job); }

int64_t start_time_ms(const Job& job) {
  if (!is_waiting(job.state)) return job.start_ms;
  const int64_t begin_ms = job.why == Why::kBegin ? job.spec.options->begin_ms : 0;
  return std::max(job.estimated_start_ms, begin_ms);
}

int64_t start_or_end_time_ms(const Job& job) {
  const bool blocked = job.why == Why::kDependency || job.why == Why::kArrayLimit;
  if (is_waiting(job.state) && blocked) return 0;
  return is_ended(job.state) && job.start_ms == 0 ? job.end_ms : start_time_ms(job);
}

int64_t accounted_start_ms(const JobRow& row) {
  return row.truncated && row.job.start_ms == 0 ? row.job.end_ms : row.job.start_ms;
}

int64_t planned_end_time_ms(const Job& job) {
  return start_or_end_time_ms(job) == 0 ? 0 : expected_end_ms(job);
}

void clear_inherited_limits(std::vector<JobRow>* rows) {
  int64_t job_end_ms = 0;
  for (JobRow& row : *rows) {
    Job& job = row.job;
    const int64_t limit_ms = int64_t{limit_s(job)} * 1000;
    if (row.step.empty()) {
      job_end_ms = limit_ms == 0 ? INT64_MAX : job.start_ms + limit_ms;
    } else if (std::max(job.submit_ms, job.start_ms) + limit_ms + 1000 >= job_end_ms) {
      job.spec.time_limit_s = 0;
    }
  }
}

}  // namespace xce::slurm
