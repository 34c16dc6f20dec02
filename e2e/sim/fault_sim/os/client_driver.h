// Runs libxce's failover engine over the simulated network, in place of libxce's socket loop.
#ifndef XCE_E2E_SIM_FAULT_SIM_OS_CLIENT_DRIVER_H_
#define XCE_E2E_SIM_FAULT_SIM_OS_CLIENT_DRIVER_H_

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "e2e/sim/fault_sim/network.h"
#include "e2e/sim/fault_sim/os/process.h"
#include "libxce/failover/driver.h"
#include "libxce/failover/handler_thread.h"
#include "model/types/command.h"

namespace xce::sim {

// What travels between clients and controllers.
struct ClientPreamble {  // the first packet: who the client is, as its certificate would show
  std::shared_ptr<const Identity> who;
};
struct Message {  // a wire::Request or a wire::ServerMessage
  client::Words words;
  static Message of(std::string_view flat);
};

// Sees everything that clients receive.
class ClientObserver {
 public:
  virtual ~ClientObserver() = default;
  virtual void received(const Identity& who, const Message& message) = 0;
  // Returns a value that is passed to call_ended().
  virtual uint64_t call_began() = 0;
  // `reply` is null if the call ended without one.
  virtual void call_ended(const Identity& who, uint64_t began, client::Driver::Call& call,
                          const Message* reply) = 0;
};

class ClientDriver final : public client::Driver {
 public:
  struct Place {
    Process* process = nullptr;
    Network* network = nullptr;
    HostId address = 0;
    std::shared_ptr<const Identity> who;
    ClientObserver* observer = nullptr;       // may be null
    uint64_t* successors_followed = nullptr;  // is added to when the driver is destroyed
  };

  ClientDriver(Place place, client::Engine::Settings settings, Callbacks callbacks);
  ~ClientDriver() override;

  int start(std::string hello, std::string ping) override;
  void stop() override;
  int run(const std::shared_ptr<Call>& call) override;
  bool send_at_once(const std::shared_ptr<Call>& call) override;
  bool is_callback() const override { return false; }
  void watch_idle() override;
  void await_pushes() override { handlers_.await_pushes(); }
  void read_engine(absl::FunctionRef<void(const client::Engine&)> read) override { read(engine_); }

 private:
  struct OpenCall {
    std::shared_ptr<Call> call;
    uint64_t began = 0;  // of the observer
  };

  int64_t now_ms() const { return place_.process->monotonic_ns() / 1'000'000; }
  void begin(const std::shared_ptr<Call>& call);
  void arrived(client::ConnectionId id, NetEvent event);
  void read_inbox();
  void take(client::ConnectionId id, const NetEvent& event);
  void take_message(client::ConnectionId id, const Message& message);
  void send(client::ConnectionId id, std::string_view frame);
  void handle_push(const client::Words& words, absl::FunctionRef<bool()> is_interrupted);
  void after_pushes(client::PushQueue::Action action);
  void carry_out_effects();
  void carry_out(const client::Dial& dial);
  void carry_out(const client::Greet& greet) { send(greet.connection, hello_); }
  void carry_out(const client::HangUp& hang_up);
  void carry_out(const client::Send& what);
  void carry_out(const client::Ping& ping) { send(ping.connection, ping_); }
  void carry_out(const client::RunHook& hook);
  void carry_out(const client::EndCall& end);
  void carry_out(const client::TellLoss& loss);
  void carry_out(const client::LogLine& line);

  const Place place_;
  const Callbacks callbacks_;
  // Pending events hold a copy. It is null once the driver has stopped.
  const std::shared_ptr<ClientDriver*> self_ = std::make_shared<ClientDriver*>(this);
  Random random_;
  client::Engine engine_;
  std::string hello_, ping_;
  std::map<client::CallId, OpenCall> calls_;
  std::map<client::ConnectionId, ConnectionPtr> connections_;
  std::deque<std::pair<client::ConnectionId, NetEvent>> inbox_;  // while the process is frozen
  const Message* reply_ = nullptr;                               // that the engine is looking at
  int64_t tick_at_ms_ = INT64_MAX;
  bool started_ = false, stopped_ = false, expects_pushes_ = false;
  const bool has_slow_handler_;
  client::HandlerThread handlers_;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_OS_CLIENT_DRIVER_H_
