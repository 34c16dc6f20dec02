// A step on several hosts is one record with a small status per host. PURE.
//
// Workers and clients know each host's part of a step as a job with its own ID, a row. The record
// turns a row into a status and back without loss.
#ifndef XCE_CONTROLLER_STATE_TABLES_STEP_RECORD_H_
#define XCE_CONTROLLER_STATE_TABLES_STEP_RECORD_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "model/types/job.h"

namespace xce::state {

inline bool is_row_of_step(const Job& job) { return job.spec.step != nullptr && job.array_id != 0; }

// What differs between the hosts of a step. The members are those of Job, JobSpec and Alloc.
struct StepStatus {
  std::string host;  // empty while the step waits
  Rare<std::string> location;
  Rare<std::vector<Gres>> gres;
  uint64_t memory_mb = 0;
  int64_t start_ms = 0, end_ms = 0;
  Index modify_index = 0;
  CodedText reason;
  Rare<Usage> usage;
  Rare<AttemptLog> attempts;
  Rare<std::string> stdout_file, stderr_file;
  uint32_t held_cpus = 0, tasks = 0, cpus = 0, time_limit_s = 0;
  uint32_t array_index = 0, attempt = 0, ended_by = 0, version = 0;
  uint32_t imex_channel = 0;
  int32_t exit_code = 0;
  uint16_t starts = 0, signals = 0;
  uint8_t signal = 0, kill_signal = 0, exit_signal = 0;
  SignalTo signal_to = SignalTo::kAll;
  JobState state = JobState::kPending;
  Desired desired = Desired::kRun;
  Why why = Why::kNone;
  bool admin_suspend = false, admin_kill = false;
};

// Moves the status out of a row. What remains is the same for all rows of a step.
StepStatus take_status(Job& row);
Job row_of(Job common, JobId id, StepStatus status);

class StepRecord {
 public:
  // A row without its ID and status.
  const Job& common() const { return common_; }
  // Null if the record does not hold that row.
  const StepStatus* status(JobId id) const;
  bool empty() const { return held_ == 0; }

  // Takes the row. Returns false, and leaves the row unchanged, if it differs from the record's other
  // rows in more than its status, as after a change to that row alone.
  bool put(Job& row);
  void erase(JobId id);

 private:
  Job common_;
  std::vector<std::optional<StepStatus>> hosts_;  // by ID, from common_.array_id on
  size_t held_ = 0;
};

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TABLES_STEP_RECORD_H_
