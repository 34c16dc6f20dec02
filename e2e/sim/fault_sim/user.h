// A person with a program: submits, holds, releases, kills, asks, a few things at a time.
#ifndef XCE_E2E_SIM_FAULT_SIM_USER_H_
#define XCE_E2E_SIM_FAULT_SIM_USER_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "e2e/sim/fault_sim/oracle.h"
#include "e2e/sim/fault_sim/os/user_client.h"

namespace xce::sim {

// What all users know together.
struct Gossip {
  std::vector<JobId> jobs;  // acknowledged
  uint64_t keys = 0;        // submit keys in use
};

class User {
 public:
  User(World* world, Clients* clients, Oracle* oracle, Gossip* gossip, int number);
  ~User();

  uint64_t client_number() const { return client_->number(); }
  // Begins `width` strands of calls, each with pauses of about `pause`; until stop().
  void start(int width, uint64_t pause);
  void stop() { stopped_ = true; }
  bool idle() const { return under_way_ == 0; }
  uint64_t done() const { return done_; }
  // One read now: *answered becomes true when it succeeds; it is repeated until then.
  void probe(bool* answered);
  // The same for a submission.
  std::shared_ptr<const bool> write_once();

 private:
  // Each returns whether its call was answered.
  bool act();
  bool submit();
  bool control();
  bool list();
  bool info();

  Oracle* const oracle_;
  Gossip* const gossip_;
  const int number_;
  Random random_;
  const Clock clock_;
  Process process_;
  std::optional<UserClient> client_;
  uint64_t submissions_ = 0, done_ = 0;
  int under_way_ = 0;
  bool stopped_ = false;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_USER_H_
