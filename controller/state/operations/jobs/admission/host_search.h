// Judges hosts for one job, and charges the command's work budget for it. PURE.
//
// When the budget is spent, a search ends early and its caller assumes that the job fits.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_HOST_SEARCH_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_HOST_SEARCH_H_

#include <cstdint>

#include "controller/state/operations/jobs/admission/job_shape.h"
#include "controller/state/operations/site/possible_hosts.h"
#include "model/types/host_choice.h"

namespace xce::state {

class HostSearch {
 public:
  // All three must outlive it.
  HostSearch(const Tables& tables, const HostChoice& choice, const JobSpec& spec)
      : tables_(tables), spec_(spec), need_(tables, spec), judge_(choice) {}

  HostJudge::Ways ways_of(const HostAttrs& host) {
    const HostJudge::Ways ways = judge_.ways_of(host);
    spend_on_search(tables_, judge_.take_work());
    return ways;
  }
  bool allows(const HostAttrs& host) { return ways_of(host).any(); }

  // See JobNeed.
  uint64_t room_on(const HostAttrs& host) const {
    constexpr uint64_t kComparisonsPerUnit = 16;
    const uint64_t asked = spec_.gres.size() + spec_.options->task_gres.size();
    spend_on_search(tables_, asked * (1 + host.gres.size()) / kComparisonsPerUnit);
    return need_.room_for_tasks(host);
  }

 private:
  const Tables& tables_;
  const JobSpec& spec_;
  const JobNeed need_;
  HostJudge judge_;
};

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_HOST_SEARCH_H_
