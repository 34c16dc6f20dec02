// Notices when something that a failed launch lacked is available again: its user, or its directory
// or file. The controllers then end the drain that such failures may have caused.
// Not thread-safe: the supervisor's loop owns it. Checks can hang, so they run on another thread.
#ifndef XCE_WORKER_AGENT_LAUNCH_PROBE_H_
#define XCE_WORKER_AGENT_LAUNCH_PROBE_H_

#include <cstdint>
#include <memory>
#include <string>

#include "model/types/job.h"
#include "worker/agent/job_store.h"

namespace xce::worker {

class LaunchProbe {
 public:
  LaunchProbe(JobSettings settings, std::string host, int64_t interval_ms = 5000);

  // The job could not start because of `error`. Only the most recent failures are kept.
  void watch(const JobSpec& job, const CodedText& error);

  // Returns true once for each repair, and starts the next checks if they are due.
  bool take_repair();

 private:
  struct State;  // outlives this object while a check hangs
  const std::shared_ptr<State> state_;
  const int64_t interval_ms_;
  int64_t next_check_ms_ = 0;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_AGENT_LAUNCH_PROBE_H_
