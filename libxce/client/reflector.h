// Keeps a member of the cluster in step with its state: joins, takes the state, and does both again
// after each reconnect and after lost pushes (reflector_state.h). Scheduler, worker, apiserver and
// `xce wait` share this class; like a reflector of Kubernetes, it lists, then watches.
//
// Threads: one calls run() or sync(); the other members may be called from any.
#ifndef XCE_LIBXCE_CLIENT_REFLECTOR_H_
#define XCE_LIBXCE_CLIENT_REFLECTOR_H_

#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <string>

#include "libxce/client/link.h"
#include "libxce/failover/reflector_state.h"
#include "model/types/push.h"

namespace xce::client {

class Reflector {
 public:
  // The member that is kept in step. The first five run on the thread of run() or sync(). A negative
  // status: the step is tried again after a pause.
  class Member {
   public:
    virtual ~Member() = default;
    // Says hello to the primary. joined: whether the controllers push to this connection.
    virtual int hello(bool* joined) { return *joined = true, 0; }
    // Makes pushes flow on this connection, from *revision on.
    virtual int join(Index* revision) = 0;
    // Takes the state, or what was pushed after revision `from` (0: nothing was ever had).
    virtual int take_state(Index /*from*/) { return 0; }
    // Everything up to that revision is known, and what comes later is pushed.
    virtual void in_step(Index /*revision*/) {}
    // A step has failed with this status. False: run() returns it.
    virtual bool failed(int /*status*/) { return true; }

    // On libxce's own thread: must neither block nor call the library. A Gap: the state is taken anew.
    virtual void event(Index revision, Push push) = 0;
    // The connection, or something that was pushed on it, is lost.
    virtual void lost() {}
  };

  // hello_ms: between two hellos; 0: none is said, and only sync() may be used.
  Reflector(Link* link, Member* member, int hello_ms)
      : link_(link), member_(member), state_(hello_ms) {}

  // Keeps the member in step until stop() or the context's: -ECANCELED; or until the member gives
  // up. Logs by libxce's callback.
  int run();
  // Does what is due now. 0: in step; else why not.
  int sync();
  // Ends run(); calls under way are ended by the context's own stop.
  void stop();

  // Joins anew: what the member joins with has changed. cancel_rejoin: there is no need any more.
  void rejoin();
  void cancel_rejoin();
  void hurry(int interval_ms);  // see ReflectorState::hurry()
  bool in_step();
  // The connection that is current now has joined.
  bool joined();
  // The generation of the connection that joined last; 0: none, or it is lost.
  uint64_t joined_generation();

  // ---- for the link
  void connected();  // the rejoin hook: sets a flag, no more (A2.2)
  void disconnected();
  void push(Index revision, Push push);

 private:
  ReflectorState::Outcome perform(ReflectorState::Step step, Index from);
  void report(int status, const std::string& why, bool go_on);
  void rest();

  Link* const link_;
  Member* const member_;
  bool reached_ = false;    // some controller has answered
  std::string refusal_;     // as last logged
  int64_t refusal_ms_ = 0;  // when

  std::mutex mutex_;  // guards the rest
  std::condition_variable changed_;
  ReflectorState state_;
  bool stopped_ = false;
  bool woken_ = false;  // something has happened that may need a step
};

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_REFLECTOR_H_
