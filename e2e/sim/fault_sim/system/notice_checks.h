// The rule `notice`: what a spot or maintenance notice does to a host and its jobs.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_NOTICE_CHECKS_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_NOTICE_CHECKS_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "e2e/sim/fault_sim/system/scene.h"

namespace xce::sim {

class NoticeChecks {
 public:
  explicit NoticeChecks(Scene* scene) : scene_(*scene) {}

  // After the reference state has applied the entry, and before LogObserver sees it.
  void applied(const Entry& entry, const state::Applied& applied);

 private:
  void accepted(const Op& op, const Result& result);
  void withdraw(const std::string& host);
  void check_jobs_on(const std::string& host);
  void expect_warning(const AttemptFacts* attempt);
  void check_preemption(const Job& job);

  Scene& scene_;
  std::set<std::string> noticed_;                // until they are resumed or removed
  std::map<std::string, uint64_t> last_notice_;  // by host
  std::set<const AttemptFacts*> preempted_;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_NOTICE_CHECKS_H_
