// Through SlurmImport, which passes the lines of slurm.conf on.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <variant>
#include <vector>

#include "cli/commands/import/slurm_import.h"

namespace xce::cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

struct ImportedPools {
  std::vector<Pool> pools;
  std::string by_hand, missing;

  // "slurm-n n[1-2] 600", with the idle time.
  std::vector<std::string> summary() const {
    std::vector<std::string> lines;
    lines.reserve(pools.size());
    for (const Pool& pool : pools)
      lines.push_back(pool.name + " " + pool.hosts + " " + std::to_string(pool.idle_s));
    return lines;
  }
};

ImportedPools import_pools(const std::string& lines) {
  std::string conf = "ResumeProgram=/on\nSuspendProgram=/off\n" + lines;
  SlurmImport import;
  EXPECT_TRUE(import.read({"f", "", "", ""}, [&conf](const std::string&) { return conf; }).ok());
  EXPECT_FALSE(import.report().any_closed);
  ImportedPools out;
  for (const SlurmImport::Change& change : import.changes({}, {}))
    if (const auto* control = std::get_if<PolicyControl>(&change.op))
      out.pools.push_back(control->policy.pool);
  for (const ImportReport::Row& row : import.report().rows)
    if (row.fate != ImportReport::kMade)
      (row.fate == ImportReport::kByHand ? out.by_hand : out.missing) +=
          row.where + " " + row.slurm + " -> " + row.xce + "\n";
  return out;
}

TEST(PowerImport, MakesOnePoolPerShape) {
  const ImportedPools got = import_pools(
      "ResumeFailProgram=/fail\nSuspendTime=600\nResumeTimeout=90\nSuspendTimeout=120\n"
      "ResumeRate=10\n"
      "NodeName=DEFAULT Sockets=2 CoresPerSocket=8 ThreadsPerCore=2 RealMemory=9000\n"
      "NodeName=n[01-02] Feature=a,b Weight=9\nNodeName=n[03-04] Feature=b,a Weight=2\n"
      "NodeName=n05 CPUs=4 MemSpecLimit=1000 Gres=gpu:a100:4,scratch:2G\n");
  ASSERT_THAT(got.summary(), ElementsAre("slurm-n n[03-04,01-02] 600", "slurm-n-2 n05 600"));
  const Pool &first = got.pools[0], &second = got.pools[1];
  EXPECT_EQ(first.provider, "scripts");
  EXPECT_THAT(first.settings, ElementsAre("resume_fail_program=/fail", "resume_program=/on",
                                          "suspend_program=/off", "suspend_timeout=120"));
  EXPECT_THAT((std::vector{first.cpus, first.max_hosts, first.join_timeout_s,
                           first.provider_timeout_s, second.cpus}),
              ElementsAre(32, 4, 90, 150, 4));
  EXPECT_THAT(first.features, ElementsAre("a", "b"));
  EXPECT_EQ(second.memory_mb, 8000);
  ASSERT_EQ(second.gres.size(), 1);
  EXPECT_EQ(second.gres[0].name, "gpu:a100");
  EXPECT_EQ(second.gres[0].count, 4);
  EXPECT_THAT(got.missing, HasSubstr("f:7 ResumeRate=10 -> "));
  EXPECT_THAT(got.missing, HasSubstr("f:11 Gres=scratch:2G -> left out"));
  EXPECT_THAT(got.by_hand, HasSubstr("f:9 NodeName=n[01-02] Weight=9 -> "));
  EXPECT_THAT(got.by_hand, HasSubstr("xce pool adopt slurm-n-2 HOSTS"));
}

TEST(PowerImport, TheHighestTimeOfANodesPartitionsApplies) {
  EXPECT_THAT(import_pools("NodeName=n[1-5]\nSuspendTime=900\n"
                           "PartitionName=a Nodes=n[1-2] SuspendTime=60\n"
                           "PartitionName=b Nodes=n[2-3] SuspendTime=300\n"
                           "PartitionName=c Nodes=n4 SuspendTime=INFINITE\n"
                           "PartitionName=all Nodes=ALL\n")
                  .summary(),
              ElementsAre("slurm-n n1 60", "slurm-n-2 n[2-3] 300", "slurm-n-3 n5 900"));
}

TEST(PowerImport, ANodesOwnSuspendTimeComesFirst) {
  EXPECT_THAT(import_pools("SuspendTime=900\nNodeName=a1 SuspendTime=60\nNodeName=b1\n"
                           "NodeName=c1 SuspendTime=INFINITE\nNodeName=d1 SuspendTime=soon\n")
                  .summary(),
              ElementsAre("slurm-a a1 60", "slurm-b b1 900"));
}

TEST(PowerImport, WithoutASuspendTimeOnlyCloudNodesAreInAPool) {
  EXPECT_THAT(import_pools("NodeName=n1\nNodeName=aws-[1-2] State=cloud\n").summary(),
              ElementsAre("slurm-aws aws-[1-2] 2592000"));
  EXPECT_THAT(import_pools("NodeName=n1\n").missing, HasSubstr("no pool is made: no node"));
}

TEST(PowerImport, ExcludedNodesLeaveThePoolAndCountsBecomeSpares) {
  const ImportedPools got = import_pools(
      "SuspendTime=60\nSuspendExcNodes=n1,n[2-3]:2,n4,login\nSuspendExcParts=debug\n"
      "NodeName=n[1-7]\nNodeName=n8 State=FUTURE\nNodeSet=login Nodes=n5\n"
      "PartitionName=debug Nodes=n6\n");
  ASSERT_THAT(got.summary(), ElementsAre("slurm-n n[1-3,7] 60"));
  EXPECT_EQ(got.pools[0].spares, 2);
  EXPECT_THAT(got.missing, HasSubstr("NodeName=n8 -> in no pool: its state is FUTURE"));
}

TEST(PowerImport, AnInvalidSettingPreventsAllPools) {
  for (const std::string line : {"SuspendExcNodes=n[1-", "SuspendExcNodes=n1:x", "SuspendTime=5m",
                                 "SuspendExcParts=nowhere", "SuspendProgram=off.sh"}) {
    const ImportedPools got = import_pools("SuspendTime=60\nNodeName=n[1-2]\n" + line);
    EXPECT_TRUE(got.pools.empty()) << line;
    EXPECT_THAT(got.missing, HasSubstr("f:5 " + line + " -> "));
  }
  EXPECT_THAT(import_pools("SuspendTime=60\nNodeName=n[1-999999999]\n").missing,
              HasSubstr("the limit is 100000 hosts"));
}

}  // namespace
}  // namespace xce::cli
