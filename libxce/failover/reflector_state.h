// The protocol by which a follower of the cluster's state gets in step with it and stays there,
// through every failover. PURE: events in, the next step out.
//
//   hello -> join -> take the state -> in step, with a hello now and then
//
// Pushes flow on a connection from the join on, so each new connection needs a join, and each join
// the state, for what was pushed before it. A need ends only with the success of a step that began
// after the need arose (A2.5).
#ifndef XCE_LIBXCE_FAILOVER_REFLECTOR_STATE_H_
#define XCE_LIBXCE_FAILOVER_REFLECTOR_STATE_H_

#include <cstdint>

namespace xce::client {

class ReflectorState {
 public:
  enum class Step { kNone, kHello, kJoin, kTakeState };
  struct Outcome {
    int status = 0;         // negative: the step failed
    bool joined = false;    // of a hello: the controllers push to this connection
    uint64_t revision = 0;  // of a join: pushes flow from there on
    int later_ms = 0;       // of a hello: the next one is due so much later than usual
  };

  // hello_ms: between two hellos; 0: none are said.
  explicit ReflectorState(int hello_ms) : hello_ms_(hello_ms) {}

  // ---- events, at any time
  void connected(uint64_t generation);  // of the newest connection; rises with each
  void disconnected();                  // the newest connection is lost
  void rejoin() { rejoin_ = true; }     // what the follower joins with has changed
  void cancel_rejoin() { rejoin_ = false; }
  // Sends a hello now and then at least every `interval_ms`, whatever the size of the cluster.
  // 0: returns to the usual interval.
  void hurry(int interval_ms);
  void pushed(uint64_t revision);
  void gap(uint64_t revision);  // pushes up to there are lost

  // ---- steps, one at a time
  // Begins the step that is due.
  Step next(int64_t now_ms);
  // Ends it. 0, or why it must be tried again.
  int done(const Outcome& outcome, int64_t now_ms);
  // When there is nothing to do, or after a failure: milliseconds until next() is to be called.
  int rest_ms(int64_t now_ms) const;

  // The generation of the connection that joined last; 0: none, or that one is lost.
  uint64_t joined() const { return joined_; }
  // The state was taken, and everything since is pushed.
  bool in_step() const;
  // The newest revision up to which the follower has everything; 0: it never was in step.
  uint64_t revision() const { return revision_; }
  int failures() const { return failures_; }  // in a row
  // The last failure was a controller's refusal of the join: trying again helps only when somebody
  // has settled the matter.
  bool refused() const { return refused_; }

 private:
  bool needs_join() const { return rejoin_ || joined_ == 0 || joined_ != generation_; }
  int fail(Step step, int status);

  const int hello_ms_;
  int hurried_ms_ = 0;
  Step step_ = Step::kNone;  // under way
  uint64_t generation_ = 0, joined_ = 0;
  uint64_t revision_ = 0, join_revision_ = 0;
  int64_t next_hello_ms_ = 0;
  bool hello_due_ = true, rejoin_ = false, behind_ = false;
  uint64_t joining_ = 0;  // generation at the begin of the join under way; 0: lost since
  int failures_ = 0;
  bool refused_ = false;
  bool no_primary_ = false;  // the last failure was a hello that found no primary
};

}  // namespace xce::client

#endif  // XCE_LIBXCE_FAILOVER_REFLECTOR_STATE_H_
