// The service stands between the client connections, the replicated log and the state. It routes
// each request, applied entry and change of role to the part that is responsible for it. Each part
// owns its state and depends only on the parts declared before it.
//
// Requests come in as values from the client I/O thread; answers and pushes leave as values.
// Thread: the consensus thread; no I/O and no clock of its own (runner.h drives it), so that tests
// can.
//
// A request's way: take() -> a queue that is fair between users, served for a few milliseconds per
//                            turn of the loop
//                         -> not the primary: a refusal that names the primary
//                         -> write: WriteHandler -> Replica::propose -> apply() -> the result
//                         -> read:  ReadQueue -> Replica::barrier -> the queue -> ReadHandler
#ifndef XCE_CONTROLLER_SERVICE_SERVICE_H_
#define XCE_CONTROLLER_SERVICE_SERVICE_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "controller/consensus/replica.h"
#include "controller/history/archive.h"
#include "controller/push/hub.h"
#include "controller/service/access/audit.h"
#include "controller/service/admin/alarms.h"
#include "controller/service/admin/backups.h"
#include "controller/service/admin/check_alarms.h"
#include "controller/service/admin/cluster_admin.h"
#include "controller/service/admin/disk_guard.h"
#include "controller/service/admin/local_node.h"
#include "controller/service/admin/status.h"
#include "controller/service/admin/telemetry.h"
#include "controller/service/answer.h"
#include "controller/service/connections.h"
#include "controller/service/monitors/host_monitor.h"
#include "controller/service/monitors/reach_monitor.h"
#include "controller/service/monitors/scheduler_monitor.h"
#include "controller/service/options.h"
#include "controller/service/reads/daemon_queries.h"
#include "controller/service/reads/query_gate.h"
#include "controller/service/reads/read_handler.h"
#include "controller/service/reads/read_queue.h"
#include "controller/service/replies.h"
#include "controller/service/request.h"
#include "controller/service/time/timekeeper.h"
#include "controller/service/writes/fair_queue.h"
#include "controller/service/writes/stop_guard.h"
#include "controller/service/writes/term_joins.h"
#include "controller/service/writes/write_handler.h"
#include "controller/state/state.h"

namespace xce::service {

using consensus::NodeRole;
using consensus::Replica;
using consensus::RoleInfo;

class Service {
 public:
  using Clock = Timekeeper::Clock;
  using Outlet = std::function<void(std::vector<Outgoing>)>;

  // All must outlive it. archive: null keeps no ended jobs but the state's.
  Service(ServiceOptions options, Clock clock, state::State* state, Replica* replica, Outlet outlet,
          history::Archive* archive = nullptr);

  // Before all else; null: nothing is written down.
  void set_auditor(Auditor* auditor) {
    auditor_ = auditor;
    replies_.set_auditor(auditor);
  }
  // Where this node listens, an IP address.
  void set_own_address(std::string host, uint16_t port) {
    node_.set_address(std::move(host), port);
  }

  // What the I/O thread has not taken yet, of those answers that count; null: nobody knows.
  void set_outbox(push::Flow* outbox) { outbox_ = outbox; }

  // For conditions that are detected outside the service.
  Alarms* alarms() { return &alarms_; }

  void take(std::vector<Inbound> batch);
  // May be called while an entry is half applied. Answers a request that only asks whether this
  // primary is alive, and returns false for any other.
  bool answer_liveness_check(const Request& request);
  // Applies an entry of the log (of an empty or foreign kind: not at all). Aborts on an entry that
  // cannot be read. skip: see State::apply; one that cannot be read is left out.
  void apply(Index index, std::string_view entry, bool skip = false);
  // Applies an entry that this controller had applied before it restarted. It makes no events: a
  // subscriber that resumes from before it gets a GAP.
  void replay(Index index, std::string_view entry);
  // See StateMachine::take_digest().
  std::optional<StateDigest> take_digest() { return std::exchange(digest_, std::nullopt); }
  // The state was replaced by one from a snapshot: subscribers must take it anew, and what waits is
  // refused.
  void restored();
  // While the state is being loaded, not even stale reads are answered from it.
  void set_loading(bool loading) { loading_ = loading; }
  void role_changed(const RoleInfo& role);
  // Empty, or why no more jobs are taken for now: memory is short.
  void set_shortage(std::string why) { node_.set_shortage(std::move(why)); }
  // To be called about once a second.
  void report_disk(const DiskReport& report) {
    disk_guard_.on_report(report, replica_->nodes(), time_.now_ms());
  }
  // The disk or the log failed: nothing is served from now on but the cluster's status, which says
  // why.
  void failed(std::string why);
  // Proposes, asks for barriers, answers, pushes. To be called before the loop waits; true: call
  // again soon.
  bool turn();
  // Time passes: hosts, questions, ticks. To be called a few times a second.
  void tick();
  // Nothing that a client waits for is under way.
  bool idle() const {
    return writer_.queue().idle() && reads_.idle() && queue_.empty() && reader_.idle();
  }
  bool serving() const { return node_.serving(); }
  // What there is to tell about this node now; all but `stopping` and `inbox` is filled.
  Telemetry telemetry() const;
  // The time by the clocks of a majority of the controllers; 0: they are not known yet.
  int64_t agreed_time_ms() const { return time_.agreed() ? time_.time_ms() : 0; }
  // Every subscriber is told to look elsewhere (a shutdown).
  void end_pushes() { hub_.end_all(); }

 private:
  struct Waiting {
    Request request;
    bool answerable = false;  // a read whose barrier has passed
  };

  void enqueue(Request&& request);
  void flush_replies();
  bool nothing_to_serve() const;
  void serve_queue(uint64_t begin_us);
  // Checks permissions, and serves the requests that need no primary.
  void take_request(Request request);
  // Answers a request whose read barrier has passed.
  void take_after_barrier(Request request);
  // Routes a request on the primary.
  void serve(Request request);
  // Why the primary refuses a write instead of logging it; empty: it does not.
  CodedText check_write(const Request& request);
  void hello(Request request);
  bool may_operate(const Request& request);
  void joined(ConnId conn);
  void join_refused(ConnId conn, const CodedText& why);
  void serve_again(std::vector<Request> requests);
  void closed(ConnId conn);
  // Refuses queued reads and writes, and ends all subscriptions.
  void refuse_queued();
  void tell_limits();
  // Hands the outcome of an entry, apart from its events, to the parts that need it.
  void record(Index index, Entry entry, size_t bytes, state::Applied* applied, uint64_t begin_us);
  // Tells the hub which jobs hold hosts, after it has missed events.
  void tell_holders();

  const ServiceOptions options_;
  state::State* const state_;
  Replica* const replica_;
  const Outlet outlet_;
  history::Archive* const archive_;
  Auditor* auditor_ = nullptr;
  push::Flow* outbox_ = nullptr;
  std::optional<StateDigest> digest_;
  bool loading_ = false;
  bool replayed_ = false;  // and tell_holders() is still to be called
  bool has_revocations_ = false;  // and the connections are still to be checked
  FairQueue<Waiting> queue_;
  Alarms alarms_{options_.node_id};
  CheckAlarms check_alarms_{&alarms_};
  DiskGuard disk_guard_{options_.node_id, state_, &alarms_};

  push::Hub hub_;
  Timekeeper time_;
  LocalNode node_;
  Replies replies_;
  Connections connections_;
  HostMonitor hosts_;
  StopGuard stop_guard_{&hosts_, &hub_, &alarms_};
  TermJoins term_joins_;
  ReachMonitor reach_;
  SchedulerMonitor scheduler_;
  WriteHandler writer_;
  ReadQueue reads_;
  QueryGate query_gate_{&hosts_, options_.answer_ms};
  DaemonQueries daemons_;
  ReadHandler reader_;
  ClusterAdmin admin_;
  Backups backups_;
  StatusReporter status_;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_SERVICE_H_
