// What a seed decides before a run begins: the cluster, and a list of requests and faults. Each seed
// uses its own subset of the kinds of event and of the job options, so that rare combinations occur.
//
// Every event has a seed of its own. Leaving out one event therefore changes little about the others,
// which is what lets a failing plan shrink.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_PLAN_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_PLAN_H_

#include <cstdint>
#include <string>
#include <vector>

#include "e2e/sim/fault_sim/world.h"

namespace xce::sim {

// F(kind, name, group, weight)
#define XCE_EVENT_KINDS(F)                                  \
  F(kSubmit, "submit", kJobRequest, 3)                      \
  F(kSubmitTwice, "submit-twice", kJobRequest, 1)           \
  F(kKill, "kill", kJobRequest, 3)                          \
  F(kSignal, "signal", kJobRequest, 1)                      \
  F(kSuspend, "suspend", kJobRequest, 2)                    \
  F(kResume, "resume", kJobRequest, 2)                      \
  F(kHold, "hold", kJobRequest, 3)                          \
  F(kRelease, "release", kJobRequest, 3)                    \
  F(kRequeue, "requeue", kJobRequest, 6)                    \
  F(kRequeueHold, "requeue-hold", kJobRequest, 2)           \
  F(kModify, "modify", kJobRequest, 4)                      \
  F(kStep, "step", kJobRequest, 2)                          \
  F(kReport, "report", kJobRequest, 1)                      \
  F(kRead, "read", kJobRequest, 2)                          \
  F(kQueueState, "queue-state", kAdminRequest, 2)           \
  F(kQueueSettings, "queue-settings", kAdminRequest, 2)     \
  F(kAccount, "account", kAdminRequest, 3)                  \
  F(kReservation, "reservation", kAdminRequest, 1)          \
  F(kHostControl, "host-control", kAdminRequest, 2)         \
  F(kLimits, "limits", kAdminRequest, 1)                    \
  F(kCorrection, "correction", kAdminRequest, 1)            \
  F(kConfiguration, "configuration", kAdminRequest, 1)      \
  F(kMaintenance, "maintenance", kAdminRequest, 1)          \
  F(kPowerCut, "power-cut", kHostFault, 4)                  \
  F(kDisklessReboot, "diskless-reboot", kHostFault, 2)      \
  F(kWipe, "wipe", kHostFault, 1)                           \
  F(kKillWorker, "kill-worker", kHostFault, 4)              \
  F(kKillShepherd, "kill-shepherd", kHostFault, 1)          \
  F(kFreeze, "freeze", kHostFault, 3)                       \
  F(kUnplug, "unplug", kHostFault, 4)                       \
  F(kSlowHostDisk, "slow-host-disk", kHostFault, 1)         \
  F(kHungHostDisk, "hung-host-disk", kHostFault, 2)         \
  F(kHostClock, "host-clock", kHostFault, 1)                \
  F(kGpuFault, "gpu-fault", kHostFault, 4)                  \
  F(kUnkillable, "unkillable", kHostFault, 1)               \
  F(kCannotLaunch, "cannot-launch", kHostFault, 3)          \
  F(kControllerFault, "controller-fault", kClusterFault, 5) \
  F(kOutage, "outage", kClusterFault, 2)                    \
  F(kLongOutage, "long-outage", kClusterFault, 1)           \
  F(kSlowDisks, "slow-disks", kClusterFault, 1)             \
  F(kHungDisk, "hung-disk", kClusterFault, 1)               \
  F(kCorruptState, "corrupt-state", kClusterFault, 1)       \
  F(kKillScheduler, "kill-scheduler", kClusterFault, 1)     \
  F(kPauseScheduler, "pause-scheduler", kClusterFault, 1)   \
  F(kDelayScheduler, "delay-scheduler", kClusterFault, 2)   \
  F(kFilterBan, "filter-ban", kClusterFault, 1)             \
  F(kPool, "pool", kAdminRequest, 4)                        \
  F(kPoolHost, "pool-host", kAdminRequest, 6)               \
  F(kReclaim, "reclaim", kCloudFault, 6)                    \
  F(kStray, "stray", kCloudFault, 2)                        \
  F(kCopyCredential, "copy-credential", kCloudFault, 2)     \
  F(kRole, "role", kAccessRequest, 3)                       \
  F(kDelegation, "delegation", kAccessRequest, 6)           \
  F(kJobSettings, "job-settings", kAccessRequest, 3)        \
  F(kToken, "token", kAccessRequest, 3)                     \
  F(kService, "service", kAccessRequest, 3)                 \
  F(kAccessRead, "access-read", kAccessRequest, 4)

#define XCE_EVENT_KIND(kind, name, group, weight) kind,
enum class EventKind { XCE_EVENT_KINDS(XCE_EVENT_KIND) kCount };
#undef XCE_EVENT_KIND
enum class EventGroup {
  kJobRequest,
  kAdminRequest,
  kHostFault,
  kClusterFault,
  kCloudFault,
  kAccessRequest,  // only in role runs
};
const char* name_of(EventKind kind);
EventGroup group_of(EventKind kind);
inline bool needs_pools(EventKind kind) {
  return kind >= EventKind::kPool && kind < EventKind::kRole;
}

// What jobs may ask for, and what their programs may do.
enum class Feature {
  kWide,
  kRequeue,
  kExpedite,
  kNoKill,
  kRetries,
  kGrace,
  kTimeLimit,
  kProgressTimeout,
  kArray,
  kDependency,
  kRecurring,
  kQueues,
  kResources,
  kHold,
  kRareOptions,
  kFailures,
  kHangs,
  kSteps,
  kCheckpoints,
  kSignalHandlers,
  kRequestsFromJobs,
  kAccounts,
  kRacks,
  kCount,
};

// A point in the life of a job or an instance at which races are likely.
enum class Moment {
  kNone,
  kPending,
  kPlaced,
  kStarted,
  kExited,
  kStopping,
  kEnded,
  kHostStarts,
  kHostStops,
  kStepStarted,
  kLeasedRunStarted,  // of a script that can restart, and works for longer than the lease
};

// What most jobs of a run compete for. Without a focus, such jobs rarely meet.
enum class Focus { kNone, kGpus, kQos };

// A pool as the administrator first defines it.
struct PoolPlan {
  std::string name;
  int first_host = 0, last_host = 0;  // its hosts are named like all others: n3, n4 and so on
  uint32_t cpus = 0;
  bool has_gpus = true;
  uint32_t min_hosts = 0, max_hosts = 0, spares = 0;
  uint32_t idle_s = 0, join_timeout_s = 0, provider_timeout_s = 0, list_delay_s = 0;
  uint64_t price_micros = 0;
  uint32_t paid_host_s = 0;      // by its daily limit; 0: it has none
  bool uses_credentials = true;  // else its hosts have certificates of their own
};

struct Setup {
  int controllers = 3, hosts = 4, schedulers = 1;
  uint32_t cpus = 2;  // per host
  uint32_t lease_ms = 0;
  uint64_t host_grace_ms = 0, host_timeout_ms = 0, mass_silence_timeout_ms = 0;
  uint64_t longest_fault = 0;
  bool spare_connections = false, fencing = false, filter = false, prolog = false;
  bool prolog_at_placement = false;
  bool diskless = false, watcher = false, conservative_backfill = false, fair_share = false;
  uint32_t features = 0;
  bool has_roles = false;
  bool has_long_outage = false;  // some jobs are then made to outlast the lease
  Focus focus = Focus::kNone;
  std::vector<EventKind> kinds;  // that this seed uses
  std::vector<PoolPlan> pools;   // they share the last of the `hosts`
  int adoptable_host = 0;        // an ordinary host that the first pool may adopt; 0: none
  uint64_t provider_faults = 0;  // a bit for each Situation

  bool has(Feature feature) const { return (features >> static_cast<int>(feature) & 1) != 0; }
  // One of `kinds`, by their weights. With `requests_only`, it is no fault.
  EventKind draw_kind(Random& random, bool requests_only = false) const;
  std::string describe() const;
};

struct PlannedEvent {
  size_t number = 0;
  EventKind kind = EventKind::kSubmit;
  uint64_t seed = 0;
  uint64_t delay = 0;  // after the start of its burst
};

// Events that follow each other closely and concern the same job, or that job's hosts.
struct Burst {
  uint64_t time = 0;
  Moment moment = Moment::kNone;  // the burst waits until some job reaches this point
  uint64_t seed = 0;              // chooses the job otherwise
  std::vector<PlannedEvent> events;
};

struct Plan {
  Setup setup;
  std::vector<Burst> bursts;
  size_t events = 0;
  uint64_t end = 0;  // no burst starts later
};

enum class Extra { kNone, kPools, kRoles };
Plan make_plan(Random random, Extra extra);

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_PLAN_H_
