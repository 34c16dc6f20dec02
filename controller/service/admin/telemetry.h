// A controller's metrics: a consistent snapshot of its counters and queues, taken on the consensus
// thread and read by the threads that answer /metrics and health checks.
#ifndef XCE_CONTROLLER_SERVICE_ADMIN_TELEMETRY_H_
#define XCE_CONTROLLER_SERVICE_ADMIN_TELEMETRY_H_

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "controller/consensus/replica.h"
#include "controller/service/answer.h"
#include "controller/service/request.h"
#include "common/base/histogram.h"
#include "model/types/types.h"

namespace xce::service {

struct Telemetry {
  uint64_t taken_us = 0;  // monotonic
  ClusterStatus cluster;  // cluster.ready: it is the primary and serves
  std::string trouble;    // while the disk is well: what else an operator should hear
  bool stopping = false;
  std::string primary;                      // "host:port" of the primary; empty: not known
  std::array<uint64_t, kJobStates> jobs{};  // by JobState; ended ones as far as they are remembered
  std::array<uint64_t, 4> hosts{};          // by HostState
  std::array<uint64_t, 2> gpus{};           // healthy, and out of service
  std::map<Role, int64_t> certificate_ends_s;  // see CertificateExpiry
  std::map<std::pair<OpCode, int32_t>, uint64_t> requests;  // answered, by status; ever
  uint64_t elections = 0;                                   // times that a leader became known
  Histogram proposal_commands;                              // commands of one entry proposed
  Histogram turn_cpu_s;                                     // of the consensus thread's loop
  consensus::DiskStatus disk;
  consensus::LogStatus log;
  // Queues of the consensus thread, and of the mailbox to it.
  uint64_t writes_under_way = 0;  // entries
  uint64_t writes_under_way_bytes = 0;
  uint64_t reads_waiting = 0;
  uint64_t inbox = 0;
};

// Where the consensus thread puts its newest picture for other threads. Thread safe.
class TelemetryBoard {
 public:
  void put(Telemetry telemetry) {
    auto fresh = std::make_shared<const Telemetry>(std::move(telemetry));
    const std::lock_guard<std::mutex> lock(mutex_);
    newest_ = std::move(fresh);
  }
  // Never null.
  std::shared_ptr<const Telemetry> get() const {
    const std::lock_guard<std::mutex> lock(mutex_);
    return newest_;
  }

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<const Telemetry> newest_ = std::make_shared<const Telemetry>();
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_ADMIN_TELEMETRY_H_
