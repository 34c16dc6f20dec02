// Holds queries for a daemon that is about to join: a worker or scheduler that is looking for a new
// primary, or a standby scheduler that is taking over. Without this, a client that finds the primary
// first would see the failover as an error. Thread: the consensus thread.
#ifndef XCE_CONTROLLER_SERVICE_READS_QUERY_GATE_H_
#define XCE_CONTROLLER_SERVICE_READS_QUERY_GATE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "controller/service/monitors/host_monitor.h"
#include "controller/service/request.h"

namespace xce::service {

class QueryGate {
 public:
  // `patience_ms`: how long an expected daemon may take to join.
  QueryGate(const HostMonitor* hosts, uint64_t patience_ms)
      : hosts_(hosts), patience_ms_(patience_ms) {}

  void expect_workers(uint64_t now_ms) { workers_end_ms_ = now_ms + patience_ms_; }
  void expect_scheduler(uint64_t now_ms) { scheduler_end_ms_ = now_ms + patience_ms_; }
  void on_scheduler_joined() { scheduler_end_ms_ = 0; }

  // Takes a query for the worker of `host`, or without one for the scheduler. False: the daemon is
  // not expected, or too many queries are waiting.
  bool hold(const Request& query, std::optional<std::string> host, uint64_t now_ms);
  // The queries that need to wait no longer. Serve them again.
  std::vector<Request> take_due(uint64_t now_ms);
  // This node is no longer the primary. Serve the queries again.
  std::vector<Request> take_all();

 private:
  struct Waiting {
    Request query;
    std::optional<std::string> host;
  };

  bool is_expected(const std::optional<std::string>& host, uint64_t now_ms) const;

  const HostMonitor* const hosts_;
  const uint64_t patience_ms_;
  uint64_t workers_end_ms_ = 0;
  uint64_t scheduler_end_ms_ = 0;
  std::vector<Waiting> waiting_;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_READS_QUERY_GATE_H_
