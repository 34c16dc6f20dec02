// Checks that replies and events show users what they may see, and no more. A role may change
// during a call, so a reply may follow any rights that applied between its request and its answer.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_REPLY_CHECKS_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_REPLY_CHECKS_H_

#include <map>
#include <string>

#include "e2e/sim/fault_sim/os/client_driver.h"
#include "e2e/sim/fault_sim/system/scene.h"
#include "e2e/sim/fault_sim/system/token_checks.h"
#include "model/schema/client.capnp.h"

namespace xce::sim {

class ReplyChecks {
 public:
  struct JobTrace {
    std::string owner;
    std::map<Index, std::string> accounts;  // each from an entry on
    Index removed = UINT64_MAX;
  };

  ReplyChecks(Scene* scene, TokenChecks* tokens) : scene_(*scene), tokens_(*tokens) {}

  void applied(const state::Applied& applied);
  // For every reply and push that a client receives.
  void received(const Identity& who, const Message& message);
  // For the reply that ends a call, which began when entry `began` was known.
  void answered(const Identity& who, wire::Request::Reader request, Index began,
                const Message& message);

 private:
  Scene& scene_;
  TokenChecks& tokens_;
  std::map<JobId, JobTrace> jobs_;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_REPLY_CHECKS_H_
