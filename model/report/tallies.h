// The keys and amounts of the ledger's tallies, on which controllers and reports agree. Snapshots
// store these names. PURE.
//
//   Book        Key                               Amounts
//   capacity    pool, queues with commas, cpu     the parts below, in seconds
//   efficiency  account, user, queue              "allocated cpu", "used cpu", ..., "attempts"
//   losses      account, user, queue              "host cpu", ..., "host attempts", "restart cpu"
//   hostLosses  host                              the same, for the cause "host"
#ifndef XCE_MODEL_REPORT_TALLIES_H_
#define XCE_MODEL_REPORT_TALLIES_H_

#include <array>
#include <cstdint>
#include <string>

namespace xce::report {

// At any time, each unit of a host's resources is in exactly one part.
enum CapacityPart : uint8_t {
  kAllocated,
  kIdle,
  kReserved,     // free, in a reservation
  kMaintenance,  // free, in a reservation for maintenance
  kDrained,      // free, on a host that is drained, faulty or rebooting
  kDown,         // on an unreachable host
  kPowering,     // on a host that its pool is starting or stopping
  kUnknown,      // no controller served
  kCapacityParts
};
inline constexpr std::array<const char*, kCapacityParts> kCapacityPartNames = {
    "allocated", "idle", "reserved", "maintenance", "drained", "down", "powering", "unknown"};

enum LossCause : uint8_t {
  kHostLoss,    // a host or GPU failed
  kRestart,     // the job was requeued or retried
  kPreemption,  // for another job, or by a notice of the host's provider
  kFailure,     // the job failed or timed out, and was not restarted
  kLossCauses
};
inline constexpr std::array<const char*, kLossCauses> kLossCauseNames = {"host", "restart",
                                                                         "preemption", "failure"};

// The resources of efficiency and losses.
inline constexpr std::array<const char*, 3> kTalliedResources = {"cpu", "gres/gpu", "mem"};
inline constexpr char kAttempts[] = "attempts", kAllocatedTime[] = "allocated",
                      kUsedTime[] = "used";

inline std::string tally_name(const std::string& kind, const std::string& resource) {
  return kind + " " + resource;
}

// Efficiency counts CPUs and GPUs in milliseconds, so that short jobs do not round to nothing.
inline uint64_t efficiency_units_per_s(const std::string& resource) {
  return resource == "mem" ? 1 : 1000;
}

}  // namespace xce::report

#endif  // XCE_MODEL_REPORT_TALLIES_H_
