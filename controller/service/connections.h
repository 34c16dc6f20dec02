// The client connections that have sent a hello: their identities, sessions, joins and
// subscriptions. Thread: the consensus thread.
#ifndef XCE_CONTROLLER_SERVICE_CONNECTIONS_H_
#define XCE_CONTROLLER_SERVICE_CONNECTIONS_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "common/base/version.h"
#include "controller/consensus/replica.h"
#include "controller/push/hub.h"
#include "controller/service/admin/local_node.h"
#include "controller/service/replies.h"
#include "controller/service/request.h"
#include "controller/service/time/timekeeper.h"
#include "controller/state/state.h"

namespace xce::service {

struct ConnectionInfo {
  std::shared_ptr<const Identity> who;
  std::shared_ptr<push::Flow> flow;
  ClientId client;
  ClientId session;        // derived from the client id and the identity
  uint64_t hello_seq = 0;  // of its first request
  bool joined = false;
  ClusterVersion left_out = 0;  // the version needed for fields omitted from its join; 0: none
  std::string watcher;          // the user whose limit its watched jobs count against
  size_t watches = 0;
  uint64_t heard_ms = 0;                   // time of a worker's or scheduler's latest request
  HostLoad load;                           // from a worker's latest hello
  std::shared_ptr<const Identity> joiner;  // of a user's latest join, with their groups and role
  // Of a subscription: the caller, with their groups and role, and what its events show.
  std::shared_ptr<const Identity> subscriber;
  std::shared_ptr<const Viewer> restriction;
  bool sees_private_fields = false;
  std::optional<ApiToken> token;  // for which its certificate was issued; a hello's `what` has it
};

struct OlderScheduler {
  std::string name;
  ClusterVersion release = 0;
  ClientId session;
};

class Connections {
 public:
  Connections(const state::State* state, const consensus::Replica* replica, const Timekeeper* time,
              const LocalNode* node, push::Hub* hub, Replies* replies)
      : state_(state), replica_(replica), time_(time), node_(node), hub_(hub), replies_(replies) {}

  // Registers the connection of a hello, or updates its identity.
  void open(const Request& hello);
  // Forgets a connection and its subscription. It need not be registered.
  void close(ConnId id);
  // Null if the connection is closed or has not sent a hello.
  const ConnectionInfo* find(ConnId id) const {
    const auto it = connections_.find(id);
    return it == connections_.end() ? nullptr : &it->second;
  }
  // The session that deduplicates the request's write.
  ClientId session_of(const Request& request) const;
  // Records a request of a worker or scheduler. The connection must be registered.
  const ConnectionInfo& touch(ConnId id, uint64_t now_ms);

  // Sets ConnectionInfo::left_out. The connection must be registered.
  void set_left_out(ConnId id, ClusterVersion version) { connections_.at(id).left_out = version; }
  // Starts pushing events to a daemon whose join was applied. Returns null if it has disconnected.
  const ConnectionInfo* join(ConnId id);
  // Requires every daemon to join again.
  void reset_joins();
  // A host was removed: ends the subscriptions of everyone who relies on a credential for it.
  void end_pushes_of_instance(const std::string& host);
  // Refuses the request and closes its connection if the log has revoked its certificate, or the
  // token for which that was issued.
  bool close_if_revoked(const Request& request);
  // The same for all connections.
  void close_revoked();
  bool is_active_scheduler(ConnId id) const;
  // The connection of the active scheduler; 0 if it is not connected.
  ConnId active_scheduler() const;
  // The oldest scheduler that is connected or active; null if none is older than this controller.
  const OlderScheduler* oldest_scheduler() const;
  // Null unless the connection is that of a scheduler that is older than this controller.
  const OlderScheduler* older_scheduler(ConnId id) const;

  // Serve the requests of the same names.
  void subscribe(const Request& request);
  void unsubscribe(const Request& request);
  // Whether the request comes from the user who subscribed on its connection.
  bool is_subscriber(const Request& request) const;
  // These end a subscription whose events would now show more or less: after a request, whose user
  // may have other groups, and after an entry.
  void follow_subscriber(const Request& request);
  void follow_rights();
  // Fills in each user's number of connections and of watched jobs on this controller.
  void add_usage(std::vector<LimitUse>* uses) const;
  // Fills in the load of each reachable host, as its joined worker last reported it.
  void add_loads(std::vector<Host>* hosts) const;

  HelloReply hello_body(const Request& request) const;
  // If the set of controllers or a cluster setting has changed, sends it to every connection.
  void announce_members();
  // This node has become the primary. In a large cluster, schedules an announcement for each
  // connected worker. spread_ms: see reconnect_spread_ms().
  void plan_announcements(uint64_t now_ms, uint32_t spread_ms);
  // Sends the announcements that are due.
  void announce_primary(uint64_t now_ms);

 private:
  bool is_active_scheduler(const ConnectionInfo& connection) const;
  // Returns the restriction of the connection's events. Workers and schedulers have none.
  push::Hub::Restriction set_subscriber(ConnId id, std::shared_ptr<const Identity> who);
  void check_rights(ConnId id, ConnectionInfo* connection);
  void count_watches(ConnectionInfo* connection, const std::string& user, size_t jobs);
  std::vector<HostPort> members() const;
  void answer_hello_again(ConnId id, const ConnectionInfo& connection);

  const state::State* const state_;
  const consensus::Replica* const replica_;
  const Timekeeper* const time_;
  const LocalNode* const node_;
  push::Hub* const hub_;
  Replies* const replies_;
  std::unordered_map<ConnId, ConnectionInfo> connections_;
  std::unordered_map<std::string, uint64_t> watches_;         // watched jobs per user
  std::set<std::pair<std::string, ConnId>> with_credential_;  // of pools' hosts, by host
  std::map<ConnId, OlderScheduler> older_schedulers_;
  std::optional<OlderScheduler> closed_scheduler_;  // it was active when its connection closed
  std::vector<HostPort> announced_members_;
  state::Meanings announced_meanings_ = state_->meanings();
  std::string announced_slurm_release_, announced_cluster_name_;
  uint64_t rights_version_ = 0;
  std::deque<std::pair<uint64_t, ConnId>> announcements_;  // by the time at which they are due
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_CONNECTIONS_H_
