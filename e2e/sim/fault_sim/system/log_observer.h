// Follows the committed log: records in the History what was accepted and placed, and runs the checks
// that are due. It takes the meaning of a request from the request and its result, not from the flags
// that the state machine keeps.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_LOG_OBSERVER_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_LOG_OBSERVER_H_

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "e2e/sim/fault_sim/system/admission_checks.h"
#include "e2e/sim/fault_sim/system/ledger_checker.h"
#include "e2e/sim/fault_sim/system/scene.h"

namespace xce::sim {

class LogObserver {
 public:
  explicit LogObserver(Scene* scene) : scene_(*scene) {}

  // After the reference state has applied the entry.
  void applied(const Entry& entry, const state::Applied& applied);

 private:
  struct Changes {  // of one entry
    bool rules = false;
    bool unlimited = false;  // an administrator by role has submitted, free of request limits
    std::map<JobId, Decided> admitted;
    std::set<JobId> placed, requeued, by_admin;
    std::vector<const AttemptFacts*> released;
  };

  void note_coverage(const Op& op);
  void check_origin(const Command& command, const Result& result);
  void accepted(const Command& command, const Result& result);
  void accepted_control(const Command& command, const JobControl& control, JobId id,
                        const Result& result);
  void accepted_downstream(const Command& command, const JobControl& control, const Result& result);
  void accepted_order(JobFacts& job, const JobControl& control, bool admin);
  void placed(const Dispatch& dispatch);
  void job_changed(const Job& record);
  void attempt_changed(JobFacts& job, AttemptFacts& attempt);
  void check_successor(const Job& record);

  Scene& scene_;
  Changes changes_;
  // The jobs that were requeued with a job, and must complete before it starts.
  std::map<JobId, std::set<JobId>> awaited_;
  LedgerChecker ledger_{&scene_};
  int64_t cluster_time_ms_ = 0;
  uint64_t charged_cpu_s_ = 0;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_LOG_OBSERVER_H_
