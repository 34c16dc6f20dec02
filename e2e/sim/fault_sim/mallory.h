// The simulation's hostile user: sends requests of every kind, valid and invalid, under another
// user's client id. Whatever the controllers answer, no guarantee to other users may break.
#ifndef XCE_E2E_SIM_FAULT_SIM_MALLORY_H_
#define XCE_E2E_SIM_FAULT_SIM_MALLORY_H_

#include <cstdint>

#include "e2e/sim/fault_sim/os/user_client.h"
#include "model/wire/testing/hostile.h"

namespace xce::sim {

class Mallory {
 public:
  static constexpr char kName[] = "mallory";

  // victim: the number of the client whose id he uses.
  Mallory(World* world, Clients* clients, uint64_t victim);
  ~Mallory();

  void start();
  void stop() { stopped_ = true; }
  bool idle() const { return !calling_; }

 private:
  void act(UserClient& client);

  Clients* const clients_;
  const uint64_t victim_;
  Random random_;
  const Clock clock_;
  Process process_;
  wire::Hostile hostile_;
  bool stopped_ = false, calling_ = false;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_MALLORY_H_
