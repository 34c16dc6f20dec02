// Follows revocations through the log, and compares the answers about tokens with them.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_TOKEN_CHECKS_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_TOKEN_CHECKS_H_

#include <map>
#include <string>

#include "e2e/sim/fault_sim/system/scene.h"

namespace xce::sim {

class TokenChecks {
 public:
  explicit TokenChecks(Scene* scene) : scene_(*scene) {}

  void applied(const Entry& entry, const state::Applied& applied);
  // A controller has reported this from the state after entry `index`.
  void reported(const std::string& id, TokenState state, Index index);

 private:
  void accepted(const TokenControl& control, const std::string& user);

  Scene& scene_;
  std::map<std::string, ApiToken> listed_;  // by ID, which is unique in a run
  std::map<std::string, Index> revoked_at_;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_TOKEN_CHECKS_H_
