// The thread of a context: a libuv loop that owns the connections and runs the failover engine.
// Callers block on their own call until the engine ends it. A caller that finds the context idle
// borrows the loop to send its request and read the reply, which saves two thread wake-ups. So
// "the loop's thread" below includes a borrower, except for the program's callbacks.
// A context with a push handler runs its handlers on a second thread (handler_thread.h).
#ifndef XCE_LIBXCE_FAILOVER_LOOP_H_
#define XCE_LIBXCE_FAILOVER_LOOP_H_

#include <capnp/message.h>
#include <uv.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "libxce/failover/connection.h"
#include "libxce/failover/driver.h"
#include "libxce/failover/engine.h"
#include "libxce/failover/handler_thread.h"
#include "common/net/lendable_loop.h"
#include "common/net/loop_waker.h"
#include "model/schema/client.capnp.h"

namespace xce::client {

ReplyHeader read_reply(wire::Reply::Reader from);
// message: a wire::Request, which gets the envelope.
std::string frame_of(const Envelope& envelope, capnp::MessageBuilder& message);

int64_t steady_ms();  // the clock of all times here

class Loop final : public Driver, public Connection::Events {
 public:
  Loop(Engine::Settings settings, std::shared_ptr<net::TlsCredentials> tls, Callbacks callbacks);
  ~Loop() override;  // stops, and waits for the thread's end

  int start(std::string hello, std::string ping) override;  // starts the thread
  void stop() override;
  int run(const std::shared_ptr<Call>& call) override;
  bool send_at_once(const std::shared_ptr<Call>& call) override;
  bool is_callback() const override;
  void watch_idle() override;
  void await_pushes() override { handlers_.await_pushes(); }
  void read_engine(absl::FunctionRef<void(const Engine&)> read) override;

 private:
  // What `read` says of the engine, which it must not keep.
  template <typename Read>
  auto look(Read read) {
    std::lock_guard<std::mutex> lock(mu_);
    return read(const_cast<const Engine&>(engine_));
  }

  void on_connected(Connection* connection) override;
  void on_frame(Connection* connection, Words words) override;
  void on_failed(Connection* connection, int error) override;

  int post(std::function<void()> fn);
  bool begin_on_this_thread(const std::shared_ptr<Call>& call);
  void run_posted();
  void close_all();
  void begin(const std::shared_ptr<Call>& call);
  template <typename Event>
  void feed(Event event);
  void tick();
  void after_pushes(PushQueue::Action action);
  void end_job_subscription();

  void carry_out(Dial& dial);
  void carry_out(Greet& greet);
  void carry_out(HangUp& hang_up);
  void carry_out(Send& send);
  void carry_out(Ping& ping);
  void carry_out(RunHook& hook);
  void carry_out(EndCall& end);
  void carry_out(TellLoss& loss);
  void carry_out(LogLine& line);

  const std::vector<Address> candidates_;
  const std::shared_ptr<net::TlsCredentials> tls_;
  const Callbacks callbacks_;
  std::string hello_, ping_;

  std::mutex mu_;  // guards the four below; only the loop's thread hands the engine events
  Engine engine_;
  std::vector<std::function<void()>> posted_;
  bool started_ = false, stopped_ = false;

  std::thread thread_;
  std::atomic<std::thread::id> thread_id_{}, hook_thread_{};
  std::atomic<bool> expects_pushes_{false};
  HandlerThread handlers_;

  // The loop's thread only.
  uv_loop_t uv_;
  net::LoopWaker waker_;
  net::LendableLoop lender_;
  uv_timer_t timer_;
  int64_t timer_at_ms_ = INT64_MAX;
  std::unique_ptr<net::Names> names_;
  std::map<ConnectionId, std::shared_ptr<Connection>> connections_;
  std::map<CallId, std::shared_ptr<Call>> calls_;
  ConnectionId job_subscription_ = 0;  // the connection, if it is subscribed to single jobs
  Words* frame_ = nullptr;  // the reply that the engine looks at
};

}  // namespace xce::client

#endif  // XCE_LIBXCE_FAILOVER_LOOP_H_
