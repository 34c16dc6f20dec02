// A user's connection to the cluster, like that of one command. For one simulated process.
#ifndef XCE_E2E_SIM_FAULT_SIM_OS_USER_CLIENT_H_
#define XCE_E2E_SIM_FAULT_SIM_OS_USER_CLIENT_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "e2e/sim/fault_sim/os/clients.h"
#include "libxce/failover/driver.h"
#include "model/schema/client.capnp.h"

namespace xce::sim {

Identity user_named(const std::string& name, uint32_t uid);

class UserClient {
 public:
  // Create and destroy it inside `process`. `impersonated` is the number of another client whose ID
  // this one uses, or 0.
  UserClient(Clients* clients, Process* process, HostId address, Identity who, int deadline_ms,
             uint64_t impersonated = 0);

  // For libxce's functions. The first call waits for a connection, up to the deadline.
  xcecli_ctx_t context();
  const Identity& who() const { return who_; }
  uint64_t number() const { return number_; }  // see Clients::client_of_write()

  // Sends a request for which libxce has no function, and waits for the outcome.
  std::shared_ptr<client::Driver::Call> call(
      client::Category category, const std::function<void(wire::Request::Builder)>& fill);

 private:
  const Identity who_;
  const int deadline_ms_;
  const Clients::Opened opened_;
  const uint64_t number_, id_;
  bool started_ = false;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_OS_USER_CLIENT_H_
