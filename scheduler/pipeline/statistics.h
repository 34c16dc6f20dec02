// What this scheduler has seen and done since it started, for sdiag. Thread safe.
#ifndef XCE_SCHEDULER_PIPELINE_STATISTICS_H_
#define XCE_SCHEDULER_PIPELINE_STATISTICS_H_

#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string>

#include "model/types/job.h"
#include "scheduler/policy/pass/pass.h"

namespace xce::sched {

class Statistics {
 public:
  explicit Statistics(int64_t since_ms) : since_ms_(since_ms) {}

  // Counts an event. Changes that the scheduler learns of by a resync are not counted.
  void add_job(const Job& job);
  // waiting: the records of pending jobs after the round.
  void add_round(const Plan& round, int64_t took_us, size_t waiting);
  std::string json() const;

 private:
  const int64_t since_ms_;
  mutable std::mutex mutex_;  // guards all that follows
  JobId next_new_ = 0;        // jobs below this ID have been counted as submitted
  uint64_t submitted_ = 0, started_ = 0, backfilled_ = 0, completed_ = 0, killed_ = 0, failed_ = 0;
  uint64_t rounds_ = 0, tries_ = 0, waiting_ = 0;
  int64_t last_round_us_ = 0, longest_round_us_ = 0, total_round_us_ = 0;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_PIPELINE_STATISTICS_H_
