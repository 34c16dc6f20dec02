// Backups of a whole node.
#include <gtest/gtest.h>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>

#include "controller/consensus/test_cluster.h"

namespace xce::consensus {
namespace {

absl::Status take_backup(TestCluster* cluster) {
  const auto result = std::make_shared<absl::Status>(absl::DeadlineExceededError("no answer"));
  cluster->node(1).consensus->backup(
      [result](absl::StatusOr<std::unique_ptr<Backup>> backup) { *result = backup.status(); });
  cluster->run_until([&] { return !absl::IsDeadlineExceeded(*result); });
  return *result;
}

TEST(Backup, DoesNotWaitForTheRetryDelayOfAFailedSnapshot) {
  TestCluster cluster(1);
  const std::string disk_full = cluster.path() + "/full";
  std::ofstream(disk_full) << "x";
  cluster.shared_options().snapshot_retry_ms = 3600 * 1000;
  cluster.shared_options().snapshot_hook = [disk_full](SnapshotStep step) {
    return step == SnapshotStep::kTakeWritten && std::filesystem::exists(disk_full) ? ENOSPC : 0;
  };
  cluster.start_all();
  ASSERT_NE(cluster.wait_for_leader(), nullptr);
  const absl::Status first = take_backup(&cluster);
  ASSERT_FALSE(first.ok() || absl::IsDeadlineExceeded(first)) << first;
  EXPECT_EQ(take_backup(&cluster).code(), first.code());
  std::filesystem::remove(disk_full);
  EXPECT_EQ(take_backup(&cluster), absl::OkStatus());
}

}  // namespace
}  // namespace xce::consensus
