// A client's context over the simulated network: runs libxce's own failover engine
// (libxce/client/engine.h). Requests and answers are values.
#ifndef XCE_CONTROLLER_FAULT_SIM_CONTEXT_H_
#define XCE_CONTROLLER_FAULT_SIM_CONTEXT_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>

#include "controller/fault_sim/network.h"
#include "controller/fault_sim/world.h"
#include "controller/service/answer.h"
#include "controller/service/request.h"
#include "libxce/client/engine.h"

namespace xce::sim {

struct CallResult {
  int result = 0;              // 0 or -E_XCE_...
  bool maybe_applied = false;  // of a write that failed
  service::Answer answer;      // of the last reply
  uint64_t op_seq = 0;         // of a write
};
using CallDone = std::function<void(const CallResult&)>;

class Context {
 public:
  // controllers: hosts 1 to n, the list of candidates.
  Context(World* world, Network* network, HostId host, ClientId client, Identity who,
          int controllers);

  // Calls; `done` is called once, within deadline_ms.
  void call(service::OpCode ask, decltype(service::Request::what) what, uint64_t deadline_ms,
            CallDone done);
  // Fire and forget.
  void tell(service::OpCode ask, decltype(service::Request::what) what) {
    call(ask, std::move(what), 1000, [](const CallResult&) {});
  }
  const Identity& who() const { return *who_; }
  size_t under_way() const { return calls_.size(); }
  // Connections made so far: a daemon joins again when it has changed.
  uint64_t generation() const { return engine_.generation(); }
  const client::Engine::Stats& stats() const { return engine_.stats(); }

 private:
  struct Call {
    service::Request request;
    CallDone done;
  };

  client::Engine::Settings settings(int controllers);
  int64_t now_ms() const { return static_cast<int64_t>(world_->now() / kMs); }
  void send(client::ConnectionId id, service::Request request);
  void on_event(client::ConnectionId id, const NetEvent& event);
  void carry_out_all();
  void carry_out(const client::Dial& dial);
  void carry_out(const client::Greet& greet);
  void carry_out(const client::HangUp& hang_up);
  void carry_out(const client::Send& send);
  void carry_out(const client::Ping& ping);
  void carry_out(const client::RunHook& hook);
  void carry_out(const client::EndCall& end);
  void carry_out(const client::TellLoss&) {}
  void carry_out(const client::LogLine&) {}

  World* const world_;
  Network* const network_;
  const HostId host_;
  const ClientId client_;
  const std::shared_ptr<const Identity> who_;
  Random random_;
  client::Engine engine_;
  std::map<client::CallId, Call> calls_;
  std::map<client::ConnectionId, ConnectionPtr> connections_;
  std::deque<client::Effect> effects_;
  bool carrying_out_ = false;
  const service::Answer* answer_ = nullptr;  // that the engine looks at
  int64_t tick_at_ms_ = INT64_MAX;
};

}  // namespace xce::sim

#endif  // XCE_CONTROLLER_FAULT_SIM_CONTEXT_H_
