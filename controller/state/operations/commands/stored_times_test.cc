// Each time in the replicated state either follows a step of the clock, or has a reason not to.
#include <capnp/schema.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "model/schema/snapshot.capnp.h"

namespace xce::state {
namespace {

// By operations/commands/clock_steps.cc.
constexpr char kMoved[] =
    "Attempt.checkpointMs Attempt.endMs Attempt.placedMs Attempt.startMs "
    "AttemptLog.checkpointMs AttemptLog.completingMs AttemptLog.firstStartMs AttemptLog.lentAtMs "
    "AttemptLog.outcomeMs AttemptLog.pausedAtMs AttemptLog.progressMs AttemptLog.restoredMs "
    "AttemptLog.assumedMs AttemptLog.resumedAtMs AttemptLog.stoppingMs AvoidedHosts.untilMs "
    "GpuUsage.lastBusyMs GpuUsage.startMs GpuUsage.warnedMs "
    "Host.drainedMs Host.joinedMs Host.launchDrainEndMs Host.unreachableMs HostLoss.timeMs "
    "HostReboot.issuedMs HostReboot.requestedMs "
    "Instance.idleMs Instance.requestedMs Instance.startedMs "
    "Job.eligibleMs Job.endMs Job.placedMs Job.startMs Job.submitMs "
    "PoolStatus.countedMs PoolStatus.retryMs SavedLedgerHead.clockOffsetMs SavedTotals.nowMs "
    "ServiceRecord.dueMs ServiceRecord.retryMs ServiceReplica.busyMs ServiceReplica.sinceMs "
    // These have rules of their own.
    "ApiToken.revokedMs JobOptions.beginMs PoolStatus.exhaustedMs SavedTotals.restoredMs ";

constexpr char kKept[] =
    // Dates that users or the issuers of tokens gave.
    "ApiToken.expiresMs ApiToken.issuedMs JobOptions.deadlineMs LedgerCorrection.sinceMs "
    "LedgerCorrection.untilMs Reservation.endMs Reservation.startMs "
    // Records of the past, like the times of finished jobs.
    "LedgerCorrection.madeMs SavedLedgerHead.beganMs HostPeriod.endMs HostPeriod.startMs "
    "SavedBooksHead.periodsDeletedUntilMs SavedTotals.lastBackupMs "
    "ServiceRecord.createdMs ServiceRecord.updatedMs "
    // Counted in the time that the cluster has been in service.
    "SavedOrphan.removedMs SavedSession.usedMs SavedTotals.servedMs "
    // Filled in only in answers.
    "HostLoad.bootMs Job.estimatedStartMs "
    // Durations.
    "Attempt.suspendedMs AttemptLog.earlierCpuMs AttemptLog.expeditedMs AttemptLog.leaseMs "
    "AttemptLog.suspendedMs AttemptLog.usefulMs GpuUsage.busyMs GpuUsage.measuredMs Host.leaseMs "
    "Host.shortLeaseMs PoolStatus.hostMs Usage.cpuMs Usage.systemCpuMs Usage.userCpuMs "
    "Usage.wallMs User.cpuMs";

void collect_times(capnp::StructSchema schema, std::set<uint64_t>* seen,
                   std::set<std::string>* times) {
  if (!seen->insert(schema.getProto().getId()).second) return;
  for (const capnp::StructSchema::Field field : schema.getFields()) {
    const std::string name = field.getProto().getName().cStr();
    if (absl::EndsWith(name, "Ms"))
      times->insert(absl::StrCat(schema.getShortDisplayName().cStr(), ".", name));
    capnp::Type type = field.getType();
    while (type.isList()) type = type.asList().getElementType();
    if (type.isStruct()) collect_times(type.asStruct(), seen, times);
  }
}

TEST(StoredTimes, EachIsKnownAsMovedOrKept) {
  std::set<uint64_t> seen;
  std::set<std::string> times;
  collect_times(capnp::Schema::from<wire::StateRecord>(), &seen, &times);
  const std::vector<std::string> known = absl::StrSplit(absl::StrCat(kMoved, kKept), ' ');
  for (const std::string& name : known) EXPECT_EQ(times.erase(name), 1U) << name;
  EXPECT_THAT(times, testing::IsEmpty()) << "decide what a step of the clock does to these";
}

}  // namespace
}  // namespace xce::state
