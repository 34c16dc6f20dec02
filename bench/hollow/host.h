// A hollow host: a worker as the controllers see it, whose jobs are only timers. It has libxce's own
// connections, failover (engine.h) and joining (reflector_state.h), but no threads: thousands share
// one event loop. All on the thread of that loop.
#ifndef XCE_BENCH_HOLLOW_HOST_H_
#define XCE_BENCH_HOLLOW_HOST_H_

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>

#include "libxce/failover/loop.h"
#include "libxce/failover/reflector_state.h"
#include "model/types/command.h"

namespace xce::bench {

struct HollowCounts {
  uint64_t joins = 0;        // with the state taken, of all hosts together
  uint64_t in_step = 0;      // hosts, now
  uint64_t connections = 0;  // that a controller has accepted
  uint64_t spares = 0;       // spare connections that are ready, now
  uint64_t renewals = 0;     // of a lease, counting only the first after each join
  uint64_t lost_leases = 0;  // that expired before they were renewed
};

class HollowHost : private client::Connection::Events {
 public:
  struct Shared {
    uv_loop_t* loop;
    net::Names* names;
    client::Engine::Settings engine;
    HollowCounts counts = {};
  };
  // It begins after `delay_ms` and lives as long as the process. tls: null without TLS.
  HollowHost(Shared* shared, HostAttrs attrs, std::shared_ptr<net::TlsCredentials> tls,
             int delay_ms);

 private:
  using Outcome = client::ReflectorState::Outcome;
  using Fill = std::function<void(wire::Op::Builder)>;
  using Take = std::function<void(wire::Body::Reader, Outcome*)>;
  struct Call {
    Fill fill;
    Take take;  // null: there is no reply
  };

  void on_connected(client::Connection* connection) override;
  void on_frame(client::Connection* connection, client::Words words) override;
  void on_failed(client::Connection* connection, int error) override;

  void go_on();
  void carry_out(client::Effect& effect);
  void end_call(const client::EndCall& end);
  void next_step();
  void call(client::Category category, Call call);
  void write(client::ConnectionId to, const client::Envelope& envelope, const Fill& fill);
  void fill_hello(wire::Op::Builder op) const;
  void take_hello(wire::HelloReply::Reader hello, int64_t sent_ms);
  void count(int64_t now_ms);
  void observe(const Job& job);
  void report(NotifyKind kind, JobId job);
  void confirm(uint64_t seq);

  Shared* const shared_;
  const HostAttrs attrs_;
  const std::shared_ptr<net::TlsCredentials> tls_;
  const uint64_t id_;
  uv_timer_t timer_;
  client::Engine engine_;
  client::ReflectorState state_{1000};
  int64_t step_at_ms_;  // INT64_MAX: a step is under way
  bool in_step_ = false;
  size_t spares_ = 0;                   // as last counted
  int64_t lease_until_ms_ = INT64_MAX;  // INT64_MAX: it has none that could expire
  uint64_t renewed_generation_ = 0;     // the connection on which it was last renewed
  std::map<client::ConnectionId, std::shared_ptr<client::Connection>> connections_;
  std::map<client::CallId, Call> calls_;
  wire::Body::Reader body_;  // of the reply that is being taken in

  std::map<JobId, uint32_t> attempts_;        // of the jobs here
  std::set<JobId> short_leases_;              // expedited jobs that have this host
  std::set<std::pair<int64_t, JobId>> ends_;  // their timers
  std::deque<Report> outbox_;                 // not confirmed
  uint64_t last_report_ = 0, sent_report_ = 0;
};

}  // namespace xce::bench

#endif  // XCE_BENCH_HOLLOW_HOST_H_
