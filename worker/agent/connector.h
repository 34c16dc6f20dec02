// The connector: keeps this host a member of the cluster. One thread says hello, joins and
// reconciles this host's jobs with the controllers' (libxce/client/reflector.h says when).
//
// Nothing on the host waits for it: the supervisor runs jobs, limits and the outbox on its own
// thread, and the reporter has another. Pushes are handed on as they come. This thread in turn never
// waits for the supervisor, but reports it when it is stuck (worker/lifecycle/stall_watch.h).
#ifndef XCE_WORKER_AGENT_CONNECTOR_H_
#define XCE_WORKER_AGENT_CONNECTOR_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>
#include <thread>
#include <vector>

#include "libxce/client/reflector.h"
#include "model/types/host.h"
#include "worker/agent/cluster_guard.h"
#include "worker/agent/supervisor_loop.h"
#include "worker/lifecycle/reboot_orders.h"

namespace xce::worker {

class Connector : public client::Reflector::Member {
 public:
  struct Options {
    HostAttrs host;
    std::function<void(HostAttrs*)> devices;  // if set, updates a copy of `host` at each join
    std::function<HostLoad()> load;           // if set, called before each hello
    // As in former_jobs.h. If not set, there are none.
    std::function<bool(uint64_t cluster_id, int signal)> signal_former_jobs;
    // Set only if the worker keeps its ID when its data directory changes.
    std::function<uint64_t()> cluster_of_former_jobs;
    uint64_t instance = 0;
    int hello_interval_ms = 1000;
    bool exit_if_unreachable = false;
    MembershipFile membership_file;           // remembers whose jobs lie in the data directory
    RebootProgram* reboot_program = nullptr;  // null: none. Used on the connector's thread
  };

  // Takes a question for a job's output. It is called on libxce's thread, and must not block.
  using AskOutput = std::function<void(const OutputQuery&)>;

  Connector(Options options, client::Link* link, SupervisorLoop* supervisor, AskOutput ask_output);
  ~Connector() override { stop(); }

  // Called on the connector's thread. on_joined: after every successful join. on_fatal: the worker
  // cannot do its work; end it.
  void set_handlers(std::function<void()> on_joined, std::function<void()> on_fatal) {
    on_joined_ = std::move(on_joined);
    on_fatal_ = std::move(on_fatal);
  }
  void start();
  void stop();  // stop the link first: that ends the calls in flight

  // From any thread.
  uint64_t joined_generation() { return reflector_.joined_generation(); }
  // False also while the worker must stay silent (Stall::kSilent).
  bool joined() { return reflector_.joined() && !supervisor_->silent(); }
  // The number of the first join of the present cluster. Each join causes one Outbox::rebase().
  uint64_t first_join_of_cluster() const { return first_join_of_cluster_; }
  // Joins again: the supervisor's fault() or the host's resources have changed.
  void rejoin() { reflector_.rejoin(); }

 private:
  int hello(bool* joined) override;
  int join(Index* revision) override;
  int take_state(Index from) override;
  bool failed(int status) override;
  void event(Index revision, Push push) override;

  bool wait_for_supervisor();
  int settle_unlisted(Key key);
  int look_for_former_jobs();
  void kill_former_jobs();
  void disown_if_replaced();

  const Options options_;
  client::Link* const link_;
  SupervisorLoop* const supervisor_;
  const AskOutput ask_output_;
  client::Reflector reflector_;
  std::function<void()> on_joined_, on_fatal_;
  std::thread thread_;
  std::atomic<bool> stopping_{false};
  RebootOrders reboots_{options_.reboot_program};
  std::atomic<bool> reboot_hint_{false};
  Index announced_reboot_ = 0;  // used only by event()
  Stall stall_ = Stall::kNone;
  bool has_joined_ = false;
  uint64_t joins_ = 0, joined_cluster_id_ = 0;
  std::atomic<uint64_t> first_join_of_cluster_{1};
  bool has_former_jobs_ = false;  // of the data directory that this one replaces
  bool reached_ = false;  // some controller has answered
  ClusterGuard guard_{options_.membership_file, options_.host, link_};
};

}  // namespace xce::worker

#endif  // XCE_WORKER_AGENT_CONNECTOR_H_
