// What simulated clients have sent, so that a test can compare it with the schema, and how often
// the runs reached certain situations. Hostile requests do not count.
#ifndef XCE_E2E_SIM_FAULT_SIM_COVERAGE_H_
#define XCE_E2E_SIM_FAULT_SIM_COVERAGE_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <set>
#include <string>
#include <utility>

namespace xce::sim {

enum class Sender { kOwner, kOtherUser, kAdministrator, kJob, kSignalHandler, kCount };

// Rules about these would hold trivially in runs that never reach them.
#define XCE_SITUATIONS(F)                                      \
  F(kGpuFraction, "starts on a fraction of a GPU")             \
  F(kSharedGpu, "starts on a GPU that another job uses")       \
  F(kGpuUsage, "attempts with GPU usage")                      \
  F(kIdleGpus, "attempts ended for idle GPUs")                 \
  F(kFailedGpu, "attempts lost to a failed GPU")               \
  F(kImexChannel, "placements with an IMEX channel")           \
  F(kImexWait, "waits for an IMEX channel")                    \
  F(kTriedElsewhere, "jobs that wait after a failed launch")   \
  F(kMovedSignal, "signals that follow a failed launch")       \
  F(kOutdatedDryRun, "changes whose dry run is outdated")      \
  F(kDownstream, "requeues of downstream jobs")                \
  F(kRackFault, "faults of a whole rack")                      \
  F(kMaxRacks, "placements of several hosts with --max-racks") \
  F(kSegments, "placements in several segments")               \
  F(kExclusiveRacks, "placements with --exclusive-racks")      \
  F(kParts, "placements of jobs with several parts")           \
  F(kHeterogeneous, "placements of heterogeneous jobs")        \
  F(kPlanChecked, "checks of the pending jobs")                \
  F(kReservedPlanChecked, "such checks with a reservation")    \
  F(kOrderChecked, "decisions checked against the line")       \
  F(kOtherQueue, "placements in a job's second queue")         \
  F(kQueuePreemption, "preemptions in a preemptible queue")    \
  F(kQosPreemption, "preemptions by a QOS")                    \
  F(kGuaranteePreemption, "preemptions for a guarantee")       \
  F(kStopRequest, "stops that srun has requested")             \
  F(kOutlivedLease, "attempts that outlast an expired lease")  \
  XCE_ROLE_SITUATIONS(F)                                       \
  XCE_POOL_SITUATIONS(F)                                       \
  XCE_DISASTER_SITUATIONS(F)

// Only role runs reach these.
#define XCE_ROLE_SITUATIONS(F)                                 \
  F(kOperatorCommand, "commands that need an operator")        \
  F(kCoordinatedJob, "commands of a coordinator about a job")  \
  F(kDelegatedChange, "changes of accounts by a coordinator")  \
  F(kRefusedDelegation, "refused changes of accounts")         \
  F(kPartialList, "lists that show some jobs and hide others") \
  F(kRevokedToken, "answers about a revoked token")

// Only pool runs reach these. Those up to kCallerKilled are faults, of which each seed has a subset.
#define XCE_POOL_SITUATIONS(F)                                                \
  F(kNoCapacity, "starts without capacity")                                   \
  F(kProviderFails, "provider calls that fail at once")                       \
  F(kProviderHangs, "provider calls that hang")                               \
  F(kLateEffect, "provider calls that take effect late")                      \
  F(kLostAnswer, "lost answers of the provider")                              \
  F(kUnknownAnswer, "instances reported as unknown")                          \
  F(kListedLate, "instances that are listed late")                            \
  F(kNeverJoins, "instances that never join")                                 \
  F(kSlowBoot, "instances that boot slowly")                                  \
  F(kTooSmall, "instances that are too small")                                \
  F(kOtherRack, "instances in another rack than planned")                     \
  F(kOtherFeatures, "instances with other features than planned")             \
  F(kOtherGpus, "instances with other GPUs than planned")                     \
  F(kStartPutOff, "starts for which the provider has no time")                \
  F(kSlowStop, "slow stops")                                                  \
  F(kStopIgnored, "stops that have no effect")                                \
  F(kCallerKilled, "starts during which a scheduler is killed")               \
  F(kOrphanedStart, "starts that take effect after their scheduler has died") \
  F(kForeignListed, "lists with foreign instances")                           \
  F(kReclaimed, "instances reclaimed without a notice")                       \
  F(kNoticeByWorker, "notices from a worker")                                 \
  F(kNoticeByList, "notices in a list")                                       \
  F(kNoticeWarning, "jobs warned by a notice")                                \
  F(kNoticePreemption, "attempts preempted by a notice")                      \
  F(kCredentialUsed, "joins refused for a used credential")                   \
  F(kCredentialObsolete, "joins refused for an obsolete credential")          \
  F(kNameReused, "instances with the name of an earlier one")                 \
  F(kWidePoolJob, "placements on several hosts of pools")                     \
  F(kAboveMaximum, "maximums lowered below the number of hosts")              \
  F(kWastedStart, "hosts stopped without having had a job")                   \
  F(kStoppedForLimit, "attempts stopped for a spending limit")                \
  F(kPoolPlanChecked, "checks of the pending jobs with pools")                \
  F(kPoolRemoved, "removed pools")

// Only disaster runs reach these.
#define XCE_DISASTER_SITUATIONS(F)                                 \
  F(kRestore, "first restores of a backup")                        \
  F(kSuspendedByRestore, "attempts that a restore has suspended")  \
  F(kSecondRestore, "further restores of a backup")                \
  F(kTruncatedBackup, "restores of a truncated backup")            \
  F(kEmptyControllers, "starts of controllers with empty disks")   \
  F(kSurvivor, "new clusters from a survivor's log")               \
  F(kLaggingSurvivor, "survivors that lack committed entries")     \
  F(kBesideSurvivor, "starts of empty founders beside a survivor") \
  F(kRenamedHost, "restarts of a worker with another name")        \
  F(kClockAhead, "steps of the clocks forwards")                   \
  F(kClockBehind, "steps of the clocks backwards")                 \
  F(kMovedDirectory, "running attempts whose directory has moved") \
  F(kOtherResources, "restarts of a worker with other resources")

#define XCE_SITUATION(situation, name) situation,
enum class Situation { XCE_SITUATIONS(XCE_SITUATION) };
#undef XCE_SITUATION
#define XCE_SITUATION(situation, name) name,
inline constexpr const char* kSituationNames[] = {XCE_SITUATIONS(XCE_SITUATION)};
#undef XCE_SITUATION

inline constexpr Situation kFirstRoleSituation = Situation::kOperatorCommand;
inline constexpr Situation kFirstPoolSituation = Situation::kNoCapacity;
inline constexpr Situation kFirstDisasterSituation = Situation::kRestore;
inline constexpr auto kEndOfSituations = static_cast<Situation>(std::size(kSituationNames));

struct Coverage {
  // The numbers of the schema's Op, JobAction, QueueAction, HostAction and ReservationAction.
  std::set<int> operations, job_actions, queue_actions, host_actions, reservation_actions;
  // The InstanceActions that were accepted, and the InstancePhases that were reached.
  std::set<int> instance_actions, instance_phases;
  std::set<std::pair<std::string, Sender>> requests;  // by the names in system/plan.h
  std::array<uint64_t, std::size(kSituationNames)> situations = {};

  void count(Situation situation) { ++situations[static_cast<size_t>(situation)]; }
  void add(const Coverage& other) {
    for (const auto set : {&Coverage::operations, &Coverage::job_actions, &Coverage::queue_actions,
                           &Coverage::host_actions, &Coverage::reservation_actions,
                           &Coverage::instance_actions, &Coverage::instance_phases})
      (this->*set).insert((other.*set).begin(), (other.*set).end());
    requests.insert(other.requests.begin(), other.requests.end());
    for (size_t i = 0; i < situations.size(); ++i) situations[i] += other.situations[i];
  }
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_COVERAGE_H_
