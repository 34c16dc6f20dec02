// The rules about what must not last. Time counts only while no fault has an effect.
#ifndef XCE_E2E_SIM_FAULT_SIM_DISASTERS_WAITS_H_
#define XCE_E2E_SIM_FAULT_SIM_DISASTERS_WAITS_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "e2e/sim/fault_sim/disasters/scene.h"

namespace xce::sim::disasters {

class Waits {
 public:
  explicit Waits(Scene* scene) : scene_(*scene) {}

  // Call this about twice per second.
  void check();
  // Whether a wait that began before this time is still going on.
  bool any_since(uint64_t time) const;

 private:
  void check_running(const Job& job);
  void check_pending(const Job& job);
  // The situation that `what` describes holds now, and breaks the rule if it lasts for `limit`.
  void holds(Rule rule, const std::string& what, uint64_t limit);

  Scene& scene_;
  std::map<std::string, uint64_t> since_, before_;  // in this check and in the previous one
};

}  // namespace xce::sim::disasters

#endif  // XCE_E2E_SIM_FAULT_SIM_DISASTERS_WAITS_H_
