#include "controller/state/tables/job_facts.h"

#include <algorithm>

#include "model/types/pauses.h"

namespace xce::state {

bool has_lease(const Job& job, const Host& host) {
  return job.spec.requeue && host.lease_ms != 0 && host.attrs.worker_id != 0;
}

bool is_overdue(const Job& job, const std::string& host, int64_t now_ms) {
  constexpr int64_t kMarginS = 5;
  const int64_t limit_s = job.spec.time_limit_s;
  if (job.attempts->restored_ms != 0) return false;  // its limit may have risen after the backup
  return !job.spec.step && limit_s != 0 && job.start_ms != 0 && !script_has_ended(job) &&
         job.allocs.front().host == host && !is_paused(job) &&
         now_ms - job.start_ms >=
             (limit_s + finished_pauses_s(job) + job.spec.recovery->grace_s + kMarginS) * 1000;
}

int64_t waiting_since_ms(const Job& job) {
  return std::max({job.submit_ms, job.eligible_ms, job.spec.options->begin_ms});
}

Why why_waits(const JobSpec& spec, int64_t now_ms) {
  if (!spec.dependencies.empty()) return Why::kDependency;
  return spec.options->begin_ms > now_ms ? Why::kBegin : Why::kNone;
}

}  // namespace xce::state
