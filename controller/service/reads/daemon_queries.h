// Forwards a client's query to a daemon and relays the answer: a worker returns a job's output, and
// the active scheduler executes an administrative command. Thread: the consensus thread.
#ifndef XCE_CONTROLLER_SERVICE_READS_DAEMON_QUERIES_H_
#define XCE_CONTROLLER_SERVICE_READS_DAEMON_QUERIES_H_

#include <cstdint>
#include <string>

#include "controller/push/hub.h"
#include "controller/service/admin/local_node.h"
#include "controller/service/connections.h"
#include "controller/service/options.h"
#include "controller/service/reads/query_gate.h"
#include "controller/service/reads/questions.h"
#include "controller/service/replies.h"
#include "controller/service/request.h"
#include "controller/service/time/timekeeper.h"
#include "controller/state/state.h"

namespace xce::service {

class DaemonQueries {
 public:
  DaemonQueries(const ServiceOptions* options, const Timekeeper* time, const LocalNode* node,
                const Connections* connections, push::Hub* hub, Replies* replies, QueryGate* gate)
      : answer_ms_(options->answer_ms),
        has_submit_filter_(options->submit_filter != nullptr),
        time_(time),
        node_(node),
        connections_(connections),
        hub_(hub),
        replies_(replies),
        gate_(gate),
        questions_(options->first_query_id) {}

  // Forwards a jobLog request to the worker of the job's first host.
  void ask_worker(const Request& request, const Job& job);
  // Asks a worker for a file stream with the caller's rights. `job` is null for an upload.
  void open_stream(const Request& request, const state::State& state, const Job* job);
  // Forwards a schedAdmin request.
  void ask_scheduler(const Request& request, const state::State& state, const Viewer& viewer);
  // Relays a daemon's jobLogData. A late or unsolicited one is ignored.
  void on_answer(const Request& request);

  // Fails the queries that were sent on this connection.
  void on_closed(ConnId conn);
  // Fails the queries whose deadline has passed.
  void expire(uint64_t now_ms);
  // Refuses all open queries, because this node is no longer the primary.
  void refuse_all();

 private:
  // Null: the request has been refused, or will be served again.
  const Host* host_for_stream(const Request& request, const state::State& state, const Job* job);

  const uint64_t answer_ms_;
  const bool has_submit_filter_;
  const Timekeeper* const time_;
  const LocalNode* const node_;
  const Connections* const connections_;
  push::Hub* const hub_;
  Replies* const replies_;
  QueryGate* const gate_;
  Questions questions_;
  std::string last_stream_host_;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_READS_DAEMON_QUERIES_H_
