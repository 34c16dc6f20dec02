#include "scheduler/pipeline/statistics.h"

#include <algorithm>

#include "model/json/json.h"

namespace xce::sched {

void Statistics::add_job(const Job& job) {
  if (job.spec.step) return;
  const std::lock_guard<std::mutex> lock(mutex_);
  if (job.id >= next_new_ && job.submit_ms >= since_ms_) submitted_ += job.tasks;
  next_new_ = std::max(next_new_, job.id + job.tasks);
  if (!is_ended(job.state)) return;
  // For Slurm a job has failed only if the cluster has failed it.
  const bool failed = job.state == JobState::kLost || job.why == Why::kLaunch;
  (job.state == JobState::kKilled ? killed_ : failed ? failed_ : completed_) += job.tasks;
}

void Statistics::add_round(const Plan& round, int64_t took_us, size_t waiting) {
  const std::lock_guard<std::mutex> lock(mutex_);
  ++rounds_;
  started_ += round.dispatches.size();
  backfilled_ += round.backfilled;
  tries_ += round.tries;
  waiting_ = waiting;
  last_round_us_ = took_us;
  longest_round_us_ = std::max(longest_round_us_, took_us);
  total_round_us_ += took_us;
}

std::string Statistics::json() const {
  const std::lock_guard<std::mutex> lock(mutex_);
  return json_text(Json{{"since_ms", since_ms_},
                        {"submitted", submitted_},
                        {"started", started_},
                        {"backfilled", backfilled_},
                        {"completed", completed_},
                        {"killed", killed_},
                        {"failed", failed_},
                        {"rounds", rounds_},
                        {"tries", tries_},
                        {"waiting", waiting_},
                        {"last_round_us", last_round_us_},
                        {"longest_round_us", longest_round_us_},
                        {"total_round_us", total_round_us_}});
}

}  // namespace xce::sched
