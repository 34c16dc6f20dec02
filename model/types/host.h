// Hosts, queues and reservations. PURE.
#ifndef XCE_MODEL_TYPES_HOST_H_
#define XCE_MODEL_TYPES_HOST_H_

#include <cstdint>
#include <string>
#include <vector>

#include "model/types/hardware.h"
#include "model/types/job.h"
#include "model/types/members.h"
#include "model/types/pool.h"
#include "model/types/types.h"

namespace xce {

// How a host enforces each limit on its jobs. client.capnp lists the values.
struct Enforcement {
  XCE_MEMBERS(Enforcement);
};

struct HostAttrs {
  XCE_MEMBERS(HostAttrs);
};

// A job that could not start on a host, and then started on another one.
struct LaunchEvidence {
  XCE_MEMBERS(LaunchEvidence);
};

struct HostLoss {  // an outage of a host, and the first attempt that it ended
  XCE_MEMBERS(HostLoss);
};

// A script or step that was ended without proof that its processes have stopped.
struct UnfencedRun {
  XCE_MEMBERS(UnfencedRun);
};

// A job that keeps its share of a host only until its epilogs have ended.
struct CompletingJob {
  XCE_MEMBERS(CompletingJob);
};

inline constexpr uint32_t kMaxHostsPerRequest = 100'000;
inline constexpr uint32_t kDefaultRebootTimeoutS = 900, kMaxRebootTimeoutS = 24 * 3600;

struct HostReboot {  // a planned reboot; see client.capnp
  XCE_MEMBERS(HostReboot);

  bool empty() const { return phase == RebootPhase::kNone; }
  bool waiting() const { return phase == RebootPhase::kWaiting; }
  bool issued() const { return phase == RebootPhase::kIssued; }
  bool failed() const { return phase == RebootPhase::kFailed; }
  bool stops_jobs() const { return waiting() ? !keep_scheduling : !empty(); }
  bool is_overdue(int64_t now_ms) const {
    return (issued() || phase == RebootPhase::kChecking) &&
           now_ms - int64_t{timeout_s} * 1000 >= issued_ms;
  }
};

struct HostLoad {  // measured by a worker; see client.capnp
  XCE_MEMBERS(HostLoad);

  bool empty() const { return total_memory_mb == 0; }
};

struct Host {
  XCE_MEMBERS(Host);

  // A pool is starting or stopping it. Its state is then kGone, but it is not an outage.
  bool is_changing_power() const {
    return instance_of_pool->starting() || instance_of_pool->stopping();
  }
};

struct Queue {
  XCE_MEMBERS(Queue);
};

struct Reservation {  // see client.capnp
  XCE_MEMBERS(Reservation);
};

struct User {
  XCE_MEMBERS(User);
};

}  // namespace xce

#endif  // XCE_MODEL_TYPES_HOST_H_
