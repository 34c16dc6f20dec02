// The client's failover as an engine: events in, effects out. PURE: no thread, no socket, no clock;
// each event says what time it is.
//
// The engine keeps one connection to the primary for all calls and decides with failover.h:
// - Without a connection it dials the controllers, the most likely one first. They race with a
//   stagger, so that a silent one costs 250 ms, not a timeout.
// - A reply belongs to the request of its sequence number on its connection. When the connection
//   ends, the requests in flight are sent again on the next one, a write under its old operation
//   number.
// - While replies are due it pings. After 250 ms of silence it asks the other controllers; when one
//   of them is primary, the silent connection is given up. (The kernel of a stopped process still
//   acknowledges; only this finds it.) An idle connection is watched likewise, more slowly, where
//   pushes are expected.
// - A primary that is cut off from its standbys still answers pings. So the other controllers are
//   also asked, less and less often, when a write has waited for 250 ms and no call was answered.
// - A call fails at its deadline, never earlier because of a long back-off. A worker's back-off is
//   capped (worker_search.h).
// - The workers of a large cluster must not all do that at the same moment. The primary tells them a
//   spread: each waits a random part of it before it dials again, and is more patient with silence.
// - Those workers also keep a spare connection to each standby (spares.h). A new primary announces
//   itself on them, and a worker that gets the announcement rejoins at once, without a handshake.
//
// Two drivers run it: Loop (loop.h) over sockets, and the cluster simulation
// (e2e/sim/fault_sim/os/). A driver hands in each event, then carries out the effects in
// their order, and calls tick() no later than next_tick_ms() says.
#ifndef XCE_LIBXCE_FAILOVER_ENGINE_H_
#define XCE_LIBXCE_FAILOVER_ENGINE_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "common/base/trail.h"
#include "libxce/failover/address.h"
#include "libxce/failover/failover.h"
#include "libxce/failover/spares.h"
#include "model/types/coded_text.h"
#include "model/types/types.h"
#include "xce/client.h"

namespace xce::client {

using CallId = uint64_t;  // numbered by the engine, never 0

// Sequence numbers of the requests that a driver composes by itself.
inline constexpr uint64_t kHelloSeq = UINT64_MAX - 1;
inline constexpr uint64_t kPingSeq = UINT64_MAX;

// How an operation fails over.
enum class Category {
  kRead,           // reply, full failover
  kWrite,          // reply, full failover, exactly once by its operation number
  kFireAndForget,  // no reply: reconnects a dead connection, never backs off
  kAnyNode,  // a read that each controller answers for itself: the primary, else any that answers
  kConnect,  // no request: succeeds as soon as a primary serves
  kListedNode,  // a read of the first listed controller that answers, whether or not it is primary
  kHangUp,  // no request: closes the connection unless a call uses it. The next call dials again
};

struct NewCall {
  Category category = Category::kRead;
  int64_t started_ms = 0, deadline_ms = 0;
  // Of a write under an operation id that its caller chose: it is the only write of a client of its
  // own. session_start_index: of that id; 0: unknown.
  bool own_id = false;
  uint64_t session_start_index = 0;
  // Called before each sending to a primary that is older than this client, with its release.
  // Returns why the request must not be sent to it, or nothing. Null: it is always sent.
  std::function<CodedText(const std::string& release)> check_older = nullptr;
};

// What a request says beside its operation; the fields of client.capnp's Request.
struct Envelope {
  uint64_t seq = 0;
  uint64_t op_seq = 0, lowest_unanswered = 0, session_start_index = 0;  // of a write
  bool resent = false;
  uint32_t deadline_ms = 0;  // from now
};

// What the engine reads of a reply.
struct ReplyHeader {
  uint64_t seq = 0;
  int status = 0;
  int outcome = 0;  // of a failed write: 1 not applied, 2 unknown, 3 applied; 0: not said
  uint64_t term = 0, cluster_id = 0, index = 0;
  Address redirect;  // port 0: none
  CodedText message;
  // Of hello: the last applied log index, and where the controllers are.
  uint64_t applied = 0;
  std::vector<Address> members;
  int64_t spread_ms = 0;  // 0: not said
  uint64_t node = 0;      // of hello: the controller's id
  std::string release = {};  // of hello: the controller's; "": it names none
  bool is_older = false;     // that release, than this client's
  std::string slurm_release = {};  // of hello
  std::string cluster_name = {};   // of hello
  uint32_t poll_ms = 0;            // of hello; 0: the primary is not crowded
};

struct CallResult {
  int status = 0;         // 0, -E_XCE_... or -errno
  bool answered = false;  // by the reply that was received last; false: there is none for the call
  bool maybe_applied = false;  // an earlier sending of the write may have been applied
  xce_outcome_t outcome = XCE_APPLIED;
  uint64_t op_seq = 0;  // of a write
  int attempts = 0;
  std::string trail;  // of a failure, as in xce_error_t
  CodedText message;  // likewise
};

// ---- effects ------------------------------------------------------------------------------------

struct Dial {  // connect and say hello; its reply or closed() follows
  ConnectionId connection;
  Address to;
};
struct Greet {  // say hello again on a spare connection; its reply or closed() follows
  ConnectionId connection;
};
struct HangUp {  // no event of the connection follows; it may have ended by itself
  ConnectionId connection;
};
struct Send {  // the request of the call, in this envelope
  ConnectionId connection;
  CallId call;
  Envelope envelope;
};
struct Ping {
  ConnectionId connection;
};
struct RunHook {  // the program's reconnect hook, by the call's thread; hook_done() follows
  CallId call;
};
struct EndCall {
  CallId call;
  CallResult result;
};
struct TellLoss {};  // the program's disconnect handler
struct LogLine {
  xce_log_level_t level;
  std::string text;
};
using Effect = std::variant<Dial, Greet, HangUp, Send, Ping, RunHook, EndCall, TellLoss, LogLine>;

// ---- the engine ---------------------------------------------------------------------------------

class Engine {
 public:
  struct Settings {
    std::vector<Address> candidates;
    FailoverConfig retry;            // `candidates` is set by the engine
    uint64_t first_op_seq = 1;       // beyond every operation number that this client has used
    std::function<double()> random;  // in [0, 1)
  };
  struct Stats {
    uint64_t retries = 0, reconnects = 0, rotations = 0, redirects = 0, exhaustions = 0,
             ff_dropped = 0, backoff_ms = 0;
    uint64_t successors = 0;  // new primaries that were followed over a spare connection
  };

  explicit Engine(Settings settings);
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  // Events. Every call ends with one EndCall, after stop() too.
  CallId begin(const NewCall& call, int64_t now_ms);
  void received(ConnectionId connection, const ReplyHeader& reply, int64_t now_ms);
  void closed(ConnectionId connection, int error, int64_t now_ms);  // a positive errno
  // Before closed() with EKEYREJECTED: the reason that callers are told.
  void rejected_because(std::string why) { rejection_ = std::move(why); }
  void hook_done(bool ok, int64_t now_ms);
  void tick(int64_t now_ms);
  void stop(int64_t now_ms);  // ends all calls with -ECANCELED, and itself
  // Part of a reply has come at that time.
  void heard(ConnectionId connection, int64_t at_ms);
  // From now on the connection is watched also while no reply is due.
  void watch_idle() { watches_idle_ = true; }

  // Those since the last time.
  std::vector<Effect> take_effects() { return std::exchange(effects_, {}); }
  int64_t next_tick_ms() const;

  ConnectionId primary_connection() const { return link_.serving ? link_.id : 0; }
  std::string primary() const;  // "host:port", or "" without a connection
  // As the last primary reported it in its HelloReply; "" before the first connection.
  const std::string& slurm_release() const { return slurm_release_; }
  const std::string& cluster_name() const { return cluster_name_; }
  uint32_t poll_ms() const { return poll_ms_; }
  // Before it hands in a reply on a spare, the driver checks that it would still accept that
  // controller's certificate. If not, it closes the connection and calls closed().
  bool is_spare(ConnectionId connection) const { return spares_.address_of(connection) != nullptr; }
  size_t ready_spares() const { return spares_.ready(); }
  uint64_t generation() const { return generation_; }
  size_t writes_in_flight() const { return open_ops_.size(); }
  // In a large cluster: added to each time that a worker waits for the primary, or between hellos.
  int64_t more_patience_ms() const { return spread_ms_ / 4; }
  size_t calls() const { return calls_.size(); }
  const Stats& stats() const { return stats_; }

 private:
  struct Call {
    NewCall what;
    CallState state;
    uint64_t passes_before = 0, attempts_before = 0;
    uint64_t op_seq = 0;
    std::optional<uint64_t> session_start_index;  // fixed when the write is first sent
    uint64_t seq = 0;                             // of the request in flight; 0: none is
    int64_t sent_ms = 0;                          // of that request
    std::string message;                          // of the newest refusal
    // Of kAnyNode, without a primary: the controllers to ask next, and the one that is asked.
    std::vector<Target> to_visit;
    Target visited;
    int64_t visit_until_ms = 0;
  };
  struct Link {  // the connection to the primary
    ConnectionId id = 0;
    Target target;
    uint64_t term = 0, node = 0;
    std::string release;      // as in ReplyHeader
    bool is_older = false;
    bool serving = false;     // false: the hook runs
    bool broken = false;      // while the hook ran
    bool due = false;         // a reply is, or the answer to a ping
    int64_t asked_ms = 0;     // when the newest ping was sent, or a request after all were answered
    int64_t silent_ms = 0;    // for so long nothing was heard although something is due
    int64_t answered_ms = 0;  // when the newest call was answered
    int64_t next_probe_ms = 0;
  };
  // Connections that compete for the first answer to hello.
  struct Race {
    std::vector<Target> targets;
    size_t launched = 0;
    std::map<ConnectionId, Target> running;
    int64_t next_launch_ms = 0, give_up_ms = 0;
    bool told = false;  // that nobody has answered yet: to a call whose time was up
    // The search for a primary dials all of these again at redial_ms. Empty for other races.
    std::vector<Target> redial;
    int64_t redial_ms = 0;
  };
  struct Full {  // a controller that had no room for another connection
    Target target;
    std::string message;
  };
  struct Successor {  // a spare that says that it is the primary
    ConnectionId connection = 0;
    ReplyHeader hello;
  };
  // What a race is for: the next primary, the look whether a silent one has a successor, or the call
  // that visits any node.
  using Purpose = uint64_t;
  static constexpr Purpose kForLink = 0, kForProbe = 1, kFirstCall = 2;

  // engine.cc
  void admit_writes();
  void go_on();
  void check_calls() const;
  void send(CallId id, ConnectionId connection);
  void answered(CallId id, const ReplyHeader& reply);
  void time_is_up(CallId id);
  void no_primary(CallId id);
  void give_up_hopeless(int delay_ms);
  void leave_time_for_last_attempt();
  void end_unserved(CallId id);
  void end(CallId id, int status, const ReplyHeader* reply = nullptr);
  void describe_failure(const Call& call, int status, const ReplyHeader* reply, CallResult* result);
  Decision decide_on(const Outcome& outcome, CallState* call, int max_retries);
  void decide_for_all(const Outcome& outcome);
  Outcome outcome_of(const ReplyHeader& reply, Outcome::Kind kind, const Target& from) const;
  int retries_of(const Call& call) const;
  void note_attempt(const Target& target, const std::string& what);
  void log(xce_log_level_t level, std::string text);

  // engine_connections.cc
  void look_for_primary();
  void hello_answered(ConnectionId id, const Target& target, const ReplyHeader& reply);
  void leave_link();
  void lose_link(const Outcome& why, const std::string& note);
  void wait_for_turn();
  void watch_link();
  bool writes_stall() const;
  void probe();
  void start_race(Purpose purpose, std::vector<Target> targets, int64_t give_up_ms);
  void launch(Purpose purpose);
  int64_t next_redial_ms() const;
  void redial();
  void note_room(const Target& target, const ReplyHeader& hello);
  std::optional<Purpose> race_of(ConnectionId id) const;
  void race_answered(Purpose purpose, ConnectionId id, const ReplyHeader& reply);
  void racer_failed(Purpose purpose, ConnectionId id, int error);
  void race_failed(Purpose purpose, const Target& first);
  void end_race(Purpose purpose);
  void visit_next(CallId id);
  void visit_failed(ConnectionId connection, const std::string& why);
  Address address_of(const Target& target) const;
  Target target_of(const Address& address) const;
  void learn(const std::vector<Address>& members);

  // engine_spares.cc
  void plan_spares();
  void tend_spares();
  void consider_spare(ConnectionId id, const ReplyHeader& hello);
  void follow_successor();
  void release(ConnectionId id);  // hangs up, unless it is a spare

  const std::vector<Address> candidates_;
  std::string slurm_release_, cluster_name_;
  uint32_t poll_ms_ = 0;
  const FailoverConfig config_;
  const std::function<double()> random_;
  int64_t now_ms_ = 0, last_tick_ms_ = 0;
  std::vector<Effect> effects_;
  bool watches_idle_ = false;
  int64_t spread_ms_ = 0;  // as the primary last said
  int silent_races_ = 0;   // searches that have timed out since a controller last answered
  bool had_turn_ = false;  // since the last answer of a primary

  std::map<CallId, Call> calls_;
  std::set<CallId> held_;                  // writes beyond what the cluster remembers at once
  std::set<CallId> waiting_;               // for a primary
  std::map<uint64_t, CallId> in_flight_;   // on link_, by sequence number
  std::map<ConnectionId, CallId> visits_;  // requests of kAnyNode on connections of their own
  std::set<uint64_t> open_ops_;            // operation numbers of writes not answered yet
  CallId hook_call_ = 0;                   // whose thread runs the hook; 0: none
  CallId last_call_ = kFirstCall - 1;
  uint64_t last_seq_ = 0, next_op_seq_;

  Link link_;
  std::map<Purpose, Race> races_;
  Spares spares_;  // they may take part in races
  bool spares_planned_ = false;
  std::optional<Successor> successor_;
  ConnectionId last_connection_ = 0;
  FailoverState failover_;
  std::optional<Full> full_;  // until there is another explanation why no primary serves
  uint64_t passes_ = 0;    // of the whole list without a primary, ever
  uint32_t rejected_ = 0;  // candidates with which certificates were not accepted: bit i
  std::string rejection_ =
      "the controllers and this client do not accept each other's certificates";
  // Controllers that are no candidates, as the replies to hello tell: the list that the program gave
  // may name none that is still there.
  std::vector<Address> learned_;
  size_t learned_turn_ = 0;
  uint64_t session_start_index_ = 0;  // of new writes: a log index that the cluster has reached
  uint64_t generation_ = 0;
  std::string served_by_;                              // the controller of the newest connection
  uint64_t attempts_ = 0;                              // failed ones, ever
  std::deque<std::pair<int64_t, TrailEntry>> trail_;   // the newest of them: when, what
  Stats stats_;
};

}  // namespace xce::client

#endif  // XCE_LIBXCE_FAILOVER_ENGINE_H_
