#include "cli/commands/import/slurm_import.h"

#include <gtest/gtest.h>

#include <variant>

namespace xce::cli {
namespace {

constexpr char kConf[] =
    "# a small site\n"
    "ClusterName=lab\n"
    "SlurmctldHost=head\n"
    "DefMemPerCPU=2000\n"
    "Prolog=/etc/slurm/prolog.sh\n"
    "Licenses=matlab:10,ansys\n"
    "NewIn2031=yes\n"
    "NodeName=DEFAULT CPUs=16 RealMemory=64000\n"
    "NodeName=n[1-3] Feature=small\n"
    "NodeName=n4 Gres=gpu:2,fpga:1\n"
    "PartitionName=DEFAULT Nodes=ALL OverSubscribe=NO\n"
    "PartitionName=normal Default=YES \\\n"
    "  MaxTime=1-00:00:00 DefaultTime=60\n"
    "PartitionName=short Nodes=n[1-2] MaxTime=10 DefMemPerCPU=100 State=DRAIN AllowGroups=staff\n";

std::string text_of(const SlurmImport& import, SlurmImport::Fate fate) {
  std::string out;
  for (const SlurmImport::Row& row : import.rows())
    if (row.fate == fate) out += row.where + " " + row.slurm + " -> " + row.xce + "\n";
  return out;
}

template <typename T>
const T& op_of(const std::vector<SlurmImport::Change>& changes, size_t i) {
  return std::get<T>(changes.at(i).op);
}

TEST(SlurmImport, PartitionsBecomeQueues) {
  SlurmImport import;
  import.read_conf("slurm.conf", kConf);
  const auto changes = import.changes({"short"}, {});
  const auto& normal = op_of<QueueControl>(changes, 0);
  EXPECT_EQ(normal.action, QueueAction::kCreate);
  EXPECT_EQ(normal.queue.name, "normal");
  EXPECT_TRUE(normal.queue.is_default);
  EXPECT_EQ(normal.queue.hosts, "");
  EXPECT_EQ(normal.queue.max_time_s, 86400u);
  EXPECT_EQ(normal.queue.default_time_s, 3600u);
  EXPECT_EQ(normal.queue.default_memory_per_cpu_mb, 2000u) << "the cluster's";

  const auto& brief = op_of<QueueControl>(changes, 1);
  EXPECT_EQ(brief.action, QueueAction::kUpdate) << "it is there";
  EXPECT_EQ(brief.mask & bit_of(QueueChange::priority), 0u) << "what is not said stays";
  EXPECT_EQ(brief.queue.hosts, "n[1-2]");
  EXPECT_EQ(brief.queue.max_time_s, 600u);
  EXPECT_EQ(brief.queue.default_memory_per_cpu_mb, 100u);
  EXPECT_EQ(brief.queue.allowed_groups, std::vector<std::string>{"staff"});
  EXPECT_EQ(op_of<QueueControl>(changes, 2).action, QueueAction::kClose);
  EXPECT_EQ(op_of<QueueControl>(changes, 3).action, QueueAction::kStart);
  EXPECT_EQ(op_of<PolicyControl>(changes, 4).policy.license.total, 10u);
  EXPECT_EQ(op_of<PolicyControl>(changes, 5).policy.license.name, "ansys");
  EXPECT_EQ(changes.size(), 6u);
}

TEST(SlurmImport, WhatHasNoCounterpartIsTold) {
  SlurmImport import;
  import.read_conf("slurm.conf", kConf);
  import.read_gres("gres.conf", "NodeName=n4 Name=gpu File=/dev/nvidia[0-1]\nName=fpga Count=1\n");
  EXPECT_EQ(text_of(import, SlurmImport::kByHand),
            "slurm.conf:5 Prolog=/etc/slurm/prolog.sh -> xcecd --prolog /etc/slurm/prolog.sh\n"
            "slurm.conf:9 NodeName=n[1-3] Feature=small -> on each of them: xcecd --features "
            "small; it finds processors, memory and GPUs\n"
            "slurm.conf:10 NodeName=n4 Gres=gpu:2,fpga:1 -> on each of them: xcecd --gres fpga:1; "
            "it finds processors, memory and GPUs\n"
            "gres.conf:1 NodeName=n4 Name=gpu File=/dev/nvidia[0-1] -> nothing: xcecd finds GPUs "
            "and their types\n"
            "gres.conf:2 Name=fpga Count=1 -> xcecd --gres fpga:1\n");
  const std::string missing = text_of(import, SlurmImport::kMissing);
  EXPECT_NE(missing.find("NewIn2031=yes"), std::string::npos);
  EXPECT_NE(missing.find("OverSubscribe=NO"), std::string::npos);
  EXPECT_EQ(missing.find("SlurmctldHost"), std::string::npos) << "about Slurm itself";
}

TEST(SlurmImport, ADumpBecomesAccounts) {
  SlurmImport import;
  import.read_accounts("accounts",
                       "# To edit this file ...\n"
                       "Cluster - 'lab':Fairshare=1:QOS='normal'\n"
                       "Parent - 'root'\n"
                       "User - 'root':DefaultAccount='root':AdminLevel='Administrator'\n"
                       "Account - 'physics':Description='a: b':Fairshare=30:GrpTRES=cpu=100\n"
                       "Parent - 'physics'\n"
                       "Account - 'optics':Fairshare=2:GrpWall=60\n"
                       "User - 'ann':DefaultAccount='physics':MaxJobs=5:QOS='high,normal'\n");
  const auto changes = import.changes({}, {"qos high"});
  ASSERT_EQ(changes.size(), 4u);
  EXPECT_EQ(changes[0].name, "qos normal") << "the other one is there";
  const Association& physics = op_of<PolicyControl>(changes, 1).policy.association;
  EXPECT_EQ(physics.shares, 30u);
  EXPECT_EQ(physics.parent, "");
  EXPECT_EQ(physics.quota.max_cpus, 100u);
  EXPECT_EQ(op_of<PolicyControl>(changes, 2).policy.association.parent, "physics");
  const Association& ann = op_of<PolicyControl>(changes, 3).policy.association;
  EXPECT_EQ(ann.account, "physics");
  EXPECT_EQ(ann.user, "ann");
  EXPECT_TRUE(ann.is_default);
  EXPECT_EQ(ann.quota.max_running, 5u);
  EXPECT_EQ(ann.qos, (std::vector<std::string>{"high", "normal"}));
  EXPECT_EQ(text_of(import, SlurmImport::kMissing),
            "accounts:7 GrpWall=60 -> there is nothing like it\n");
}

TEST(SlurmImport, AnythingCanBeRead) {
  for (const char* text : {"", "\\", "'", "PartitionName", "PartitionName=a MaxTime=soon",
                           "= = =", "NodeName=", "Licenses=:,x:0", "User - ", " - ", "\xff\xfe"}) {
    SlurmImport import;
    import.read_conf("c", text);
    import.read_gres("g", text);
    import.read_accounts("a", text);
    (void)import.changes({}, {});
  }
}

}  // namespace
}  // namespace xce::cli
