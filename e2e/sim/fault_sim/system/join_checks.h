// The rule `joined-host`: a job starts only on hosts whose workers have joined the present primary.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_JOIN_CHECKS_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_JOIN_CHECKS_H_

#include <cstdint>
#include <set>
#include <string>

#include "e2e/sim/fault_sim/system/scene.h"

namespace xce::sim {

// Also keeps Scene::awaited_hosts.
class JoinChecks {
 public:
  explicit JoinChecks(Scene* scene) : scene_(*scene) {}

  // `term` is that of the primary which has written the entry.
  void applied(uint64_t term, const Entry& entry, const state::Applied& applied);

 private:
  void check_starts(const Dispatches& starts, const Result& result, const state::Applied& applied);

  Scene& scene_;
  uint64_t term_ = 0;
  std::set<std::string> joined_;  // in that term
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_JOIN_CHECKS_H_
