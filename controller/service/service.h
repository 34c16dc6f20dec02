// The service: what a controller does with each request, and with each change of its role. Requests
// come in as values from the client I/O thread; answers and pushes leave as values. It stands
// between the connections, the replicated log and the state.
//
// Thread: the consensus thread; no I/O and no clock of its own (runner.h drives it), so that tests
// can.
//
// A request's way: take() -> a queue that is served in turn, person by person, some milliseconds a
//                            turn of the loop
//                         -> not the primary: refuse(), with the way to the primary
//                         -> write: Writes -> Replica::propose -> apply() -> the result
//                         -> read:  Replica::barrier -> the queue again -> the answer
#ifndef XCE_CONTROLLER_SERVICE_SERVICE_H_
#define XCE_CONTROLLER_SERVICE_SERVICE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "controller/consensus/replica.h"
#include "controller/history/archive.h"
#include "controller/push/hub.h"
#include "controller/service/answer.h"
#include "controller/service/archive_turns.h"
#include "controller/service/audit.h"
#include "controller/service/cluster_clock.h"
#include "controller/service/estimates.h"
#include "controller/service/fair_queue.h"
#include "controller/service/liveness.h"
#include "controller/service/questions.h"
#include "controller/service/reach.h"
#include "controller/service/reads.h"
#include "controller/service/request.h"
#include "controller/service/telemetry.h"
#include "controller/service/writes.h"
#include "controller/state/state.h"
#include "libxce/model/host_names.h"

namespace xce::service {

using consensus::NodeRole;
using consensus::Replica;
using consensus::RoleInfo;

struct ServiceOptions {
  uint64_t node_id = 1;
  uint64_t host_grace_ms = 10000;  // a host that is silent for so long is given up
  // A job with requeue may run so long after a hello of its host's worker, is then ended there and
  // started elsewhere kFenceMs later; 0: such jobs wait for their host, as others do.
  uint32_t lease_ms = 30000;
  uint64_t answer_ms = 5000;  // a daemon's time to answer a question
  uint64_t scheduler_grace_ms =
      1500;  // the active scheduler may be away for so long before the others hear of it, unless it
             // left a serving primary: then they hear at once
  uint64_t scheduler_silence_ms = 2500;  // or connected, and silent
  uint64_t tick_ms = 60000;              // an entry that lets time pass, while there are sessions
  uint64_t turn_budget_us = 4000;        // of one turn, for requests
  uint64_t first_query_id = 1;
  uint32_t operator_uid = 0;  // may control the membership, as root may
  uint32_t rejoin_us = 500;   // of a new primary's time that each worker is given to come back
  HostNames login_hosts;      // see doubt_voucher() in rights.h
  push::HubOptions hub;
};

class Service {
 public:
  struct Clock {
    std::function<uint64_t()> monotonic_us;
    std::function<int64_t()> wall_ms;
  };
  using Outlet = std::function<void(std::vector<Outgoing>)>;

  // All must outlive it. archive: null keeps no ended jobs but the state's.
  Service(ServiceOptions options, Clock clock, state::State* state, Replica* replica, Outlet outlet,
          history::Archive* archive = nullptr);

  // Before all else; null: nothing is written down.
  void set_auditor(Auditor* auditor) { auditor_ = auditor; }
  // Where this node listens, an IP address.
  void set_own_address(std::string host, uint16_t port) {
    own_host_ = std::move(host);
    own_port_ = port;
  }

  // What the I/O thread has not taken yet, of those answers that count; null: nobody knows.
  void set_outbox(push::Flow* outbox) { outbox_ = outbox; }

  void take(std::vector<Inbound> batch);
  // Applies an entry of the log (of an empty or foreign kind: not at all). Aborts on an entry that
  // cannot be read. skip: see State::apply; one that cannot be read is left out.
  void apply(Index index, std::string_view entry, bool skip = false);
  // The state was replaced by one from a snapshot: subscribers must take it anew, and what waits is
  // refused.
  void restored();
  // While the state is being loaded, not even stale reads are answered from it.
  void set_loading(bool loading) { loading_ = loading; }
  void role_changed(const RoleInfo& role);
  // Empty, or why no more jobs are taken for now: memory is short.
  void set_shortage(std::string why);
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
    return writes_.idle() && barrier_reads_.empty() && renewals_.empty() && waiting_reads_ == 0 &&
           queue_.empty() && archive_turns_.idle();
  }
  bool serving() const { return role_.role == NodeRole::kLeader && role_.ready && disk_ == "ok"; }
  // What there is to tell about this node now; all but `stopping` and `inbox` is filled.
  Telemetry telemetry() const;
  // The time by the clocks of a majority of the controllers; 0: they are not known yet.
  int64_t agreed_time_ms() const { return cluster_clock_.agreed() ? time_ms() : 0; }
  // Every subscriber is told to look elsewhere (a shutdown).
  void end_pushes() { hub_.end_all(); }

 private:
  struct Conn {
    std::shared_ptr<const Identity> who;
    std::shared_ptr<push::Flow> flow;
    ClientId client;
    ClientId session;        // of this client id and this identity
    uint64_t hello_seq = 0;  // of its first request
    bool joined = false;
    ClusterVersion left_out = 0;  // what its join told is known from this version on; 0: all is
    std::string watcher;          // the user whose share of watched jobs it takes from
    size_t watches = 0;
    uint64_t heard_ms = 0;  // of a worker or scheduler: its newest request
  };

  struct Waiting {
    Request request;
    bool answerable = false;  // a read whose barrier has passed
  };

  bool nothing_to_serve() const;
  void serve_queue(uint64_t begin_us);
  void take_request(Request request);
  void serve(Request request);
  void closed(ConnId conn);
  bool is_active_scheduler(const Conn& conn) const {
    return conn.joined && conn.who->role == Role::kScheduler &&
           conn.session == state_->scheduler().client;
  }

  ClientId session_of(const Request& request) const;
  Answer answer_to(const Request& request) const;
  void answer(Answer answer) {
    ++requests_[{answer.ask, answer.status}];
    outgoing_.emplace_back(std::move(answer));
  }
  void answer_status(const Request& request, int32_t status, std::string message);
  // For the audit log: what was done beside the log of commands; why: it was refused.
  void note(const Request& request, const std::string& why);
  uint32_t spread_ms() const;
  void watch_hosts(uint64_t now_ms);
  void refuse(const Request& request);
  void fill_refusal(Answer* answer) const;
  void hello(const Request& request);
  HelloReply hello_body(const Request& request) const;
  std::vector<HostPort> members() const;
  void tell_members();
  bool may_write(const Request& request);
  void write(Request request);
  std::string user_of_unknown_groups(const Request& request) const;
  void written(const Waiter& waiter, const Writes::Fate& fate);
  void fill_result(const Waiter& waiter, const Result& result, Answer* answer);
  void joined(ConnId conn);
  // Another worker that joined under the name of this request's sender and is still heard of; 0:
  // none.
  ConnId rival_of(const Request& request) const;
  void read(Request request);
  void answer_now(const Request& request);
  void barrier_done(std::vector<Request> reads, bool leader);
  void subscribe(const Request& request);
  // To what the state has counted: connections to this controller, and the jobs that they watch.
  void add_connections(std::vector<LimitUse>* uses) const;
  void count_watches(Conn* conn, const std::string& user, size_t jobs);
  void tell_limits();
  ClusterStatus cluster_status() const;
  std::string trouble() const;
  void cluster(const Request& request);
  bool may_operate(const Request& request);
  void transfer(const Request& request);
  void watch_reach(uint64_t now_ms);
  void change_members(const Request& request);
  void members_changed(const Request& request, const absl::Status& status);
  void begin_backup(const Request& request);
  void read_backup(const Request& request);
  void answer_late_changes(uint64_t now_ms);
  // Answers a read from the state and the archive, when that has answered.
  void ask_archive(const Request& request, StateRows half);
  void ask_for_log(const Request& request);
  void ask_worker(const Request& request, const Job& job);
  void ask_scheduler(const Request& request);
  void daemon_answered(const Request& request);
  void give_up(const Question& question, const std::string& why);
  void give_up_hosts(const std::vector<Event>& events);
  void propose_own(Op op);
  int64_t time_ms() const { return cluster_clock_.time_ms(clock_.monotonic_us() / 1000); }
  void compare_clocks();
  void find_common_version();
  ClusterVersion missing_version(const Op& op) const;
  void watch_scheduler(uint64_t now_ms);
  void scheduler_away();
  uint64_t silence_of(uint64_t leader) const;

  const ServiceOptions options_;
  const Clock clock_;
  state::State* const state_;
  Replica* const replica_;
  const Outlet outlet_;
  history::Archive* const archive_;
  Auditor* auditor_ = nullptr;
  push::Flow* outbox_ = nullptr;
  std::string own_host_;  // where this node listens
  uint16_t own_port_ = 0;
  push::Hub hub_;
  Writes writes_;
  Liveness liveness_;
  std::array<uint64_t, 4> host_counts_{};  // for telemetry()
  uint64_t hosts_watched_ms_ = 0;
  Reach reach_;
  uint64_t stays_until_ms_ = 0;  // a primary does not leave its role to a better reached one before
  struct {                       // the newest word of this standby that hosts are cut off
    uint64_t primary = 0;        // from this one
    size_t hosts = 0;
    uint64_t at_ms = 0;
  } cut_off_;
  std::string why_leading_;  // when it was because of that
  std::vector<HostPort> told_members_;
  Questions questions_;
  // Who waits for a change of the members. Set to null when answered.
  std::vector<std::shared_ptr<std::optional<Request>>> changes_;
  struct Backup {  // being read on a connection, from its beginning to its end
    uint64_t id = 0;
    std::unique_ptr<consensus::Backup> source;
    uint64_t offset = 0;
    uint32_t crc = 0;  // of what was read
  };
  std::unordered_map<ConnId, Backup> backups_;
  uint64_t next_backup_ = 1;
  Estimates estimates_;
  RoleInfo role_;
  bool loading_ = false;
  std::string disk_ = "ok";
  ClusterClock cluster_clock_;
  ClusterVersion common_version_ = 0;                  // the newest that every controller knows
  std::string wrong_clocks_;                           // in words; empty: there are none
  std::string shortage_;                               // of memory, in words; empty: there is none
  std::unordered_map<ConnId, Conn> conns_;             // that have said hello
  std::unordered_map<std::string, uint64_t> watches_;  // jobs that each user's connections watch
  std::vector<Request> barrier_reads_;                 // came since the last barrier was asked for
  std::vector<Request> renewals_;  // hellos of joined workers that wait to share a barrier
  uint64_t renewed_us_ = 0;        // when they last got one
  size_t waiting_reads_ = 0;       // behind a barrier under way
  FairQueue<Waiting> queue_;
  ArchiveTurns archive_turns_;
  std::vector<Outgoing> outgoing_;  // of this turn
  AppliedEntry last_;               // that was applied
  uint64_t started_us_ = 0;
  uint64_t last_tick_ms_ = 0;
  uint64_t scheduler_seen_ms_ = 0;  // the active one was connected; soft state of the primary
  bool scheduler_gone_ = false;
  uint64_t leaderless_since_ms_ = 0;  // 0: a leader is known
  int64_t last_election_ms_ = 0, last_election_took_ms_ = 0;
  uint64_t elections_ = 0;
  std::map<std::pair<OpCode, int32_t>, uint64_t> requests_;  // answered, by status
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_SERVICE_H_
