#include "e2e/sim/fault_sim/os/clients.h"

#include <cstdio>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "e2e/sim/fault_sim/os/client_driver.h"

namespace xce::sim {

client::ContextPtr Clients::connect(Process* process, HostId address, client::Settings settings,
                                    const HostCredential& credential) {
  Identity who;
  who.role = settings.role;
  who.name = settings.name;
  who.instance_key = credential.instance_key;
  who.host_key = credential.host_key;
  return open(process, address, std::move(settings), who, 0).context;
}

Clients::Opened Clients::open(Process* process, HostId address, client::Settings settings,
                              const Identity& who, uint64_t impersonated) {
  const uint64_t first = random_.below(controllers_);
  std::vector<client::Address> candidates;  // possibly more than a configuration can list
  for (int i = 0; i < controllers_; ++i) {
    const auto id = static_cast<uint16_t>((first + i) % controllers_ + 1);
    candidates.push_back({absl::StrCat("node-", id), id});
  }
  settings.peers = "node-1:1";
  xce_client_config_t config = client::config_of(settings).value();
  (void)std::snprintf(config.user, sizeof config.user, "%s", who.user.c_str());
  Opened opened;
  opened.number = ++last_client_;
  config.client_id[0] = kIdHigh;
  config.client_id[1] = impersonated != 0 ? impersonated : opened.number;
  const ClientDriver::Place place{process,   network_,
                                  address,   std::make_shared<Identity>(who),
                                  observer_, &successors_followed_};
  opened.context.reset(client::new_context(config, [&](client::Engine::Settings engine,
                                                       client::Driver::Callbacks callbacks) {
    engine.candidates = candidates;
    engine.first_op_seq = config.client_id[1] * kWritesPerClient;
    auto driver = std::make_unique<ClientDriver>(place, std::move(engine), std::move(callbacks));
    opened.driver = driver.get();
    return driver;
  }));
  return opened;
}

}  // namespace xce::sim
