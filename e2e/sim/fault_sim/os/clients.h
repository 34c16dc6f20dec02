// Real libxce contexts for simulated processes. Their calls, encoding, failover and pushes are
// libxce's own code. Only the sockets and the timer are simulated (client_driver.h).
#ifndef XCE_E2E_SIM_FAULT_SIM_OS_CLIENTS_H_
#define XCE_E2E_SIM_FAULT_SIM_OS_CLIENTS_H_

#include <cstdint>
#include <string>

#include "e2e/sim/fault_sim/network.h"
#include "e2e/sim/fault_sim/os/process.h"
#include "libxce/client/context_link.h"

namespace xce::client {
class Driver;
}  // namespace xce::client

namespace xce::sim {

class ClientObserver;

// What the certificate of a pool's host shows, apart from its name. Other daemons have neither.
struct HostCredential {
  std::string instance_key, host_key;
};

class Clients {
 public:
  // The controllers have the network addresses 1 to `controllers`. `observer` may be null.
  Clients(World* world, Network* network, int controllers, ClientObserver* observer)
      : network_(network),
        controllers_(controllers),
        observer_(observer),
        random_(world->random().fork()) {}

  // A daemon's context, for a ContextLink. `settings.peers` is filled in here.
  //
  // Call this, and free the context, inside `process`. When the process ends, its connections
  // close and every call returns -ECANCELED. For a power cut, call Network::power_lost() first.
  client::ContextPtr connect(Process* process, HostId address, client::Settings settings,
                             const HostCredential& credential = {});

  // For UserClient.
  struct Opened {
    client::ContextPtr context;
    client::Driver* driver = nullptr;
    uint64_t number = 0;
  };
  static constexpr uint64_t kIdHigh = 7;  // the first half of every client ID
  Opened open(Process* process, HostId address, client::Settings settings, const Identity& who,
              uint64_t impersonated);

  // Contexts are numbered from 1, and the sequence number of a write shows whose it is.
  static uint64_t client_of_write(uint64_t op_seq) { return op_seq / kWritesPerClient; }

  Network* network() const { return network_; }
  // The number of new primaries that clients have followed over a spare connection.
  uint64_t successors_followed() const { return successors_followed_; }

 private:
  static constexpr uint64_t kWritesPerClient = 1'000'000;

  Network* const network_;
  const int controllers_;
  ClientObserver* const observer_;
  Random random_;
  uint64_t last_client_ = 0, successors_followed_ = 0;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_OS_CLIENTS_H_
