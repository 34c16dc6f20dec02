// What a context needs to run its calls: connections, a timer and the failover engine. Loop (loop.h)
// provides them with sockets, and the cluster simulator with a simulated network.
#ifndef XCE_LIBXCE_FAILOVER_DRIVER_H_
#define XCE_LIBXCE_FAILOVER_DRIVER_H_

#include <capnp/message.h>

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "libxce/failover/engine.h"
#include "libxce/failover/push_queue.h"
#include "xce/client.h"

namespace xce::client {

class Driver {
 public:
  // Handles the events of one push. It calls `is_interrupted` between them, and returns if so.
  using HandlePush = std::function<void(const Words&, absl::FunctionRef<bool()> is_interrupted)>;
  struct Callbacks {  // in order, on one thread of the driver, except for the hook
    HandlePush push;
    std::function<void()> lost;  // the connection to the primary
    std::function<int()> hook;   // on the thread of a call, which is in run(); < 0: it failed
    PushLimits push_limits = {};
  };

  // Filled in by the calling thread. It then belongs to the driver until run() returns.
  class Call {
   public:
    NewCall what;
    capnp::MallocMessageBuilder message;  // a wire::Request without its envelope
    bool follows_pushes = false;  // it returns only after the pushes that came before its reply
    CallResult result;
    Words reply;  // with result.answered

    // For the driver, to wake the calling thread.
    enum class News { kNone, kHook, kOver };
    void tell(News news) {
      std::unique_lock<std::mutex> lock(mu_);
      if (news_ != News::kOver) news_ = news;  // a stop can overtake the request for the hook
      lock.unlock();
      changed_.notify_one();
    }
    News wait() {
      std::unique_lock<std::mutex> lock(mu_);
      changed_.wait(lock, [this] { return news_ != News::kNone; });
      return std::exchange(news_, News::kNone);
    }

   private:
    std::mutex mu_;
    std::condition_variable changed_;
    News news_ = News::kNone;
  };

  virtual ~Driver() = default;  // stops

  // `hello` and `ping` are whole frames whose requests have kHelloSeq and kPingSeq. Returns 0,
  // -ECANCELED after stop(), -EALREADY, or -errno.
  virtual int start(std::string hello, std::string ping) = 0;
  // Ends all calls with -ECANCELED, soon. From any thread, more than once.
  virtual void stop() = 0;

  // Not from a callback. Returns 0 if the call was begun, with its result in *call; -EINVAL before
  // start(); -ECANCELED after stop().
  virtual int run(const std::shared_ptr<Call>& call) = 0;
  // Sends a call that has no reply, without waiting. Returns false if there is no connection.
  virtual bool send_at_once(const std::shared_ptr<Call>& call) = 0;
  // Whether this thread is running one of the callbacks.
  virtual bool is_callback() const = 0;

  virtual void watch_idle() = 0;  // see Engine::watch_idle()
  // Waits until the pushes received so far are handled, or replaced by a gap that is handled.
  virtual void await_pushes() = 0;
  // `read` must not keep the reference.
  virtual void read_engine(absl::FunctionRef<void(const Engine&)> read) = 0;
};

using MakeDriver = std::function<std::unique_ptr<Driver>(Engine::Settings, Driver::Callbacks)>;

// A context without TLS that runs on another driver than Loop. Free it with xcecli_ctx_free().
xcecli_ctx_t new_context(const xce_client_config_t& config, const MakeDriver& make_driver);

}  // namespace xce::client

#endif  // XCE_LIBXCE_FAILOVER_DRIVER_H_
