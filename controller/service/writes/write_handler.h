// Validates write requests, turns them into commands for the replicated log, and answers them when
// their fate is known. Writes (writes.h) batches and proposes the commands. A command is accepted
// only if every controller's release can apply it. Thread: the consensus thread.
#ifndef XCE_CONTROLLER_SERVICE_WRITES_WRITE_HANDLER_H_
#define XCE_CONTROLLER_SERVICE_WRITES_WRITE_HANDLER_H_

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "common/base/version.h"
#include "controller/consensus/replica.h"
#include "controller/service/admin/local_node.h"
#include "controller/service/connections.h"
#include "controller/service/monitors/host_monitor.h"
#include "controller/service/options.h"
#include "controller/service/replies.h"
#include "controller/service/request.h"
#include "controller/service/time/timekeeper.h"
#include "controller/service/writes/writes.h"
#include "controller/state/state.h"

namespace xce::service {

class WriteHandler {
 public:
  // Called when a daemon's join has been applied or refused, before it is answered.
  using OnJoined = std::function<void(ConnId, const CodedText& refusal)>;

  WriteHandler(const ServiceOptions* options, const state::State* state,
               consensus::Replica* replica, const Timekeeper* time, const LocalNode* node,
               Replies* replies, Connections* connections, HostMonitor* hosts, OnJoined on_joined);
  WriteHandler(const WriteHandler&) = delete;
  WriteHandler& operator=(const WriteHandler&) = delete;

  // Refuses a client's write, or queues it.
  void add(Request request);
  // Answers what a job control would do now. The submit filter is not asked.
  void preview(Request request);
  // Queues an operation of the controller itself.
  void add_own(Op op);
  // Records in the state that a client has read a backup to its end.
  void note_backup();
  // Queues an empty command when one is needed to raise the cluster version or to expire sessions.
  void add_ticks(uint64_t now_ms);
  // Restarts the interval between the commands that expire sessions.
  void restart_ticks(uint64_t now_ms) { last_tick_ms_ = now_ms; }
  // Proposes as many queued commands as may be in flight.
  void propose(uint64_t now_ms);
  // Answers the queued commands as not applied. Proposed ones are not affected.
  void refuse_queued() { writes_.refuse_added(); }
  // Must be called for each applied entry, before the replica reports its proposal as done.
  void set_applied(AppliedEntry entry) { applied_ = std::move(entry); }
  // Finds the version with which entries are stamped: the newest that every controller supports.
  void update_common_version();
  // Whether this is the primary of a cluster that has no entry yet, or whose version is no longer
  // supported. Nothing may be served until the tick that propose() then adds has been applied.
  bool awaits_version() const;

  const Writes& queue() const { return writes_; }

 private:
  bool reservation_has_turned();
  bool service_is_due();
  // These return false after answering the request with an error.
  bool check_request(const Request& request);
  bool pass_filter(Request& request);  // or after handing it to the submit filter
  bool prepare_join(const Request& request, Join* join);
  bool check_version(const Request& request, Op* op);
  bool check_clock(const Request& request, const Op& op);
  bool check_schedulers(const Request& request, const Op& op);

  std::string user_with_unknown_groups(const Request& request) const;
  ClusterVersion missing_version(const Op& op) const;
  void on_done(const Waiter& waiter, const Writes::Fate& fate);

  const ServiceOptions* const options_;
  const state::State* const state_;
  consensus::Replica* const replica_;
  const Timekeeper* const time_;
  const LocalNode* const node_;
  Replies* const replies_;
  Connections* const connections_;
  HostMonitor* const hosts_;
  const OnJoined on_joined_;
  AppliedEntry applied_;
  Writes writes_;
  ClusterVersion common_version_ = 0;
  uint64_t last_tick_ms_ = 0;
  int64_t reservations_checked_ms_ = 0;  // cluster time
  int64_t services_checked_ms_ = 0;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_WRITES_WRITE_HANDLER_H_
