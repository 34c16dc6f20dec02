#include "cli/commands/import/slurm_import.h"

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <variant>

#include "cli/commands/import/acceptance.h"
#include "frontend/text/saved_queue.h"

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
    "PartitionName=DEFAULT Nodes=ALL OverSubscribe=FORCE\n"
    "PartitionName=normal Default=YES \\\n"
    "  MaxTime=1-00:00:00 DefaultTime=60\n"
    "PartitionName=short Nodes=n[1-2] MaxTime=10 DefMemPerCPU=100 State=DRAIN AllowGroups=staff\n";

std::string text_of(const SlurmImport& import, ImportReport::Fate fate, bool of_defaults = false) {
  std::string out;
  for (const ImportReport::Row& row : import.report().rows)
    if (row.fate == fate && (row.where == "Slurm's default") == of_defaults)
      out += row.where + " " + row.slurm + " -> " + row.xce + "\n";
  return out;
}

// Reads slurm.conf, and gres.conf, accounts and qos if they are among the files.
absl::Status read(SlurmImport* import, std::map<std::string, std::string> files) {
  files.emplace("slurm.conf", "");
  const auto given = [&](const char* name) { return files.count(name) != 0 ? name : ""; };
  return import->read({"slurm.conf", given("gres.conf"), given("accounts"), given("qos")},
                      [&](const std::string& path) -> absl::StatusOr<std::string> {
                        if (files.count(path) != 0) return files.at(path);
                        return absl::NotFoundError("cannot read " + path);
                      });
}

template <typename T>
const T& op_of(const std::vector<SlurmImport::Change>& changes, size_t i) {
  return std::get<T>(changes.at(i).op);
}

TEST(SlurmImport, ANodesFeaturesReplaceTheDefaultOnesInEitherSpelling) {
  SlurmImport import;
  ASSERT_TRUE(read(&import, {{"slurm.conf",
                              "NodeName=DEFAULT Feature=old\nNodeName=n4 Features=big\n"
                              "NodeSet=s Feature=big\nPartitionName=big Nodes=s\n"}})
                  .ok());
  EXPECT_EQ(op_of<QueueControl>(import.changes({}, {}), 0).queue.hosts, "n4");
}

TEST(SlurmImport, TakesWeightsAndExclusivePartitions) {
  SlurmImport import;
  ASSERT_TRUE(read(&import, {{"slurm.conf",
                              "NodeName=n[1-2]\nNodeName=big[1-2] Weight=10\n"
                              "PartitionName=whole Nodes=ALL OverSubscribe=EXCLUSIVE\n"}})
                  .ok());
  const std::vector<SlurmImport::Change> changes = import.changes({}, {});
  EXPECT_TRUE(op_of<QueueControl>(changes, 0).queue.exclusive);
  const HostWeight& weight = op_of<ConfigChange>(changes, changes.size() - 1).put.host_weights[0];
  EXPECT_EQ(weight.hosts, "big[1-2]");
  EXPECT_EQ(weight.weight, 10U);
}

TEST(SlurmImport, ThePreviewShowsWhatTheControllersWouldRefuse) {
  SlurmImport import;
  ASSERT_TRUE(read(&import, {{"slurm.conf",
                              "PartitionName=DEFAULT Nodes=ALL DefaultTime=240\n"
                              "PartitionName=debug MaxTime=30 Default=YES\nPartitionName=g+a\n"}})
                  .ok());
  const std::vector<SlurmImport::Change> changes = import.changes({"default"}, {});
  EXPECT_EQ(op_of<QueueControl>(changes, 0).queue.default_time_s, 1800U);
  EXPECT_NE(text_of(import, ImportReport::kMissing).find("queue g+a"), std::string::npos);
  EXPECT_TRUE(changes.back().needs_earlier);
}

TEST(SlurmImport, PriorityWeightsBecomeSettingsOfTheScheduler) {
  const std::string weights =
      "PriorityWeightAge=1000\nPriorityWeightFairshare=5000\nPriorityWeightPartition=10\n"
      "PriorityWeightJobSize=0\nPriorityMaxAge=2-0\nPriorityFavorSmall=YES\nPriorityWeightAssoc=7\n"
      "PartitionName=a Nodes=ALL\nPartitionName=b Nodes=ALL PriorityJobFactor=20\n";
  SlurmImport import, basic;
  ASSERT_TRUE(read(&import, {{"slurm.conf", weights}}).ok());
  Scheduling stored = default_scheduling();
  stored.priority_weight_size = 5;
  stored.smallest_first = true;
  stored.backfill = "easy";
  const Scheduling settings = import.priorities().applied_to(stored);
  EXPECT_EQ(settings.priority_weight_age, 1000U);
  EXPECT_EQ(settings.priority_weight_fair_share, 5000U);
  EXPECT_EQ(settings.priority_weight_queue, 10U);
  EXPECT_EQ(settings.priority_weight_size, 0U);
  EXPECT_EQ(settings.priority_max_age_s, 172'800U);
  EXPECT_EQ(settings.fair_share_half_life_s, 604'800U);
  EXPECT_TRUE(settings.priority_favor_small);
  EXPECT_FALSE(settings.smallest_first);
  EXPECT_EQ(settings.backfill, "easy");
  EXPECT_EQ(text_of(import, ImportReport::kMissing).find("slurm.conf:7 PriorityWeightAssoc=7"), 0U);
  const auto changes = import.changes({}, {});
  EXPECT_EQ(op_of<QueueControl>(changes, 0).queue.priority_factor, 1U);
  EXPECT_EQ(op_of<QueueControl>(changes, 1).queue.priority_factor, 20U);
  ASSERT_TRUE(read(&basic, {{"slurm.conf", weights + "PriorityType=priority/basic\n"}}).ok());
  EXPECT_FALSE(has_priority_weights(basic.priorities().applied_to(stored)));
}

TEST(SlurmImport, PreemptTypeDecidesBetweenQosAndQueues) {
  const std::string conf = "PreemptExemptTime=5\nPartitionName=a Nodes=ALL PreemptMode=REQUEUE\n";
  const std::string qos = "Name|Preempt|PreemptExemptTime\nhigh|low|\nlow||00:01:00\n";
  SlurmImport by_qos, by_queue;
  ASSERT_TRUE(read(&by_qos, {{"slurm.conf", conf + "PreemptType=preempt/qos"}, {"qos", qos}}).ok());
  auto changes = by_qos.changes({}, {});
  EXPECT_TRUE(op_of<PolicyControl>(changes, 0).policy.qos.preempts.empty()) << "low comes later";
  EXPECT_EQ(op_of<PolicyControl>(changes, 1).policy.qos.min_run_s, 60U);
  const Qos high = op_of<PolicyControl>(changes, 2).policy.qos;
  EXPECT_EQ(high.preempts, std::vector<std::string>{"low"});
  EXPECT_EQ(high.min_run_s, 300U);
  EXPECT_FALSE(op_of<QueueControl>(changes, 3).queue.preemptible);
  const std::string by_partition = conf + "PreemptType=preempt/partition_prio";
  ASSERT_TRUE(read(&by_queue, {{"slurm.conf", by_partition}, {"qos", qos}}).ok());
  changes = by_queue.changes({}, {});
  EXPECT_TRUE(op_of<QueueControl>(changes, 2).queue.preemptible);
  EXPECT_EQ(op_of<QueueControl>(changes, 2).queue.min_run_s, 300U);
  SlurmImport by_nothing;
  ASSERT_TRUE(read(&by_nothing, {{"slurm.conf", conf}}).ok());
  EXPECT_FALSE(op_of<QueueControl>(by_nothing.changes({}, {}), 0).queue.preemptible);
}

TEST(SlurmImport, PartitionsBecomeQueues) {
  SlurmImport import;
  ASSERT_TRUE(read(&import, {{"slurm.conf", kConf}}).ok());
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

TEST(SlurmImport, AFileMeansTheSameWithItsDefaultsWrittenOut) {
  const std::string conf =
      "PriorityWeightAge=9 PriorityWeightFairshare=9\nPartitionName=p Nodes=n1";
  const std::string written_out =  // from Slurm 24.11's scontrol
      " AllowGroups=ALL AllowAccounts=ALL AllowQos=ALL AllocNodes=ALL Default=NO QoS=N/A "
      "DefaultTime=NONE ExclusiveUser=NO ExclusiveTopo=NO GraceTime=0 Hidden=NO MaxNodes=UNLIMITED "
      "MaxTime=UNLIMITED MinNodes=0 LLN=NO MaxCPUsPerNode=UNLIMITED PriorityJobFactor=1 "
      "PriorityTier=1 RootOnly=NO ReqResv=NO OverSubscribe=NO OverTimeLimit=NONE PreemptMode=OFF "
      "DefMemPerNode=UNLIMITED MaxMemPerNode=UNLIMITED\n"
      "AccountingStorageEnforce=none DefMemPerNode=UNLIMITED DisableRootJobs=NO "
      "EnforcePartLimits=NO FirstJobId=1 InactiveLimit=0 JobFileAppend=0 JobRequeue=1 "
      "KillOnBadExit=0 KillWait=30 MaxArraySize=1001 MaxBatchRequeue=5 MaxJobCount=10000 "
      "MaxStepCount=40000 MaxTasksPerNode=512 OverTimeLimit=0 PreemptMode=OFF PreemptExemptTime=0 "
      "PriorityDecayHalfLife=7-00:00:00 PriorityFavorSmall=NO PriorityMaxAge=7-00:00:00 "
      "PriorityType=priority/multifactor PrivateData=none ReturnToService=0 "
      "SelectType=select/cons_tres SelectTypeParameters=CR_Core_Memory SlurmdTimeout=300 "
      "WaitTime=0";
  SlurmImport plain, full;
  ASSERT_TRUE(read(&plain, {{"slurm.conf", conf}}).ok());
  ASSERT_TRUE(read(&full, {{"slurm.conf", conf + written_out}}).ok());
  const Queue queue = op_of<QueueControl>(plain.changes({}, {}), 0).queue;
  EXPECT_EQ(saved_queue_lines(queue, true),
            saved_queue_lines(op_of<QueueControl>(full.changes({}, {}), 0).queue, true));
  EXPECT_TRUE(queue.requeue);
  EXPECT_EQ(queue.grace_s, 30U);
  EXPECT_TRUE(are_same(plain.priorities().applied_to(default_scheduling()),
                       full.priorities().applied_to(default_scheduling())));
  const auto differences = [](const SlurmImport& import) {
    std::set<std::string> rows;
    for (const ImportReport::Row& row : import.report().rows)
      if (row.fate == ImportReport::kByHand || row.fate == ImportReport::kMissing)
        rows.insert(row.slurm + " -> " + row.xce);
    return rows;
  };
  EXPECT_EQ(differences(plain), differences(full));
}

TEST(SlurmImport, DefaultsChangeNoQueueThatExistsAndOutrankNone) {
  SlurmImport import;
  ASSERT_TRUE(read(&import, {{"slurm.conf", "PartitionName=a\nPartitionName=b"}}).ok());
  Queue old;
  old.name = "a";
  import.keep_default_tier({old});
  const auto changes = import.changes({"a"}, {});
  EXPECT_EQ(op_of<QueueControl>(changes, 0).mask, bit_of(QueueChange::hosts));
  EXPECT_EQ(op_of<QueueControl>(changes, 1).queue.priority, 0);
}

TEST(SlurmImport, QueuesScheduleAndEnforceMemoryAsSlurmDid) {
  const auto rules_of = [](const std::string& conf, const std::string& cgroups = "") {
    SlurmImport import;
    EXPECT_TRUE(read(&import, {{"slurm.conf", conf}, {"cgroup.conf", cgroups}}).ok());
    const Queue queue = op_of<QueueControl>(import.changes({}, {}), 0).queue;
    return std::string(queue.ignore_memory ? "ignored" : queue.soft_memory ? "soft" : "enforced");
  };
  EXPECT_EQ(rules_of("PartitionName=a"), "soft");
  EXPECT_EQ(rules_of("TaskPlugin=task/cgroup\nPartitionName=a"), "soft");
  EXPECT_EQ(rules_of("TaskPlugin=task/cgroup\nPartitionName=a", "ConstrainRAMSpace=yes"),
            "enforced");
  EXPECT_EQ(rules_of("JobAcctGatherParams=OverMemoryKill\nPartitionName=a"), "enforced");
  EXPECT_EQ(rules_of("SelectTypeParameters=CR_Core\nPartitionName=a"), "ignored");
  EXPECT_EQ(rules_of("SelectType=select/linear\nPartitionName=a"), "ignored");
  EXPECT_EQ(rules_of("PartitionName=a SelectTypeParameters=CR_Socket"), "ignored");
}

TEST(SlurmImport, ADifferenceForJobsMustBeAcceptedByName) {
  const auto verdict = [](const std::string& conf, const std::vector<std::string>& accepted) {
    SlurmImport import;
    EXPECT_TRUE(read(&import, {{"slurm.conf", conf}}).ok());
    return std::string(check_accepted(import.report(), accepted).message());
  };
  EXPECT_EQ(verdict("NodeName=n CPUs=4\nPartitionName=a DefMemPerNode=9", {}), "");
  EXPECT_EQ(verdict("PartitionName=a MaxMemPerCPU=9 DefMemPerCPU=9", {}), "");
  EXPECT_NE(verdict("PartitionName=a MaxMemPerCPU=9", {}).find("--accept MaxMemPerCPU"),
            std::string::npos);
  const std::string conf =
      "NodeName=n CPUs=4 ThreadsPerCore=2\nPartitionName=a OverSubscribe=FORCE";
  EXPECT_NE(verdict(conf, {"oversubscribe"}).find("--accept OverSubscribe,SelectTypeParameters"),
            std::string::npos);
  EXPECT_EQ(verdict(conf, {"oversubscribe", "SelectTypeParameters"}), "");
}

TEST(SlurmImport, AJobWithoutMemoryGetsAllOfItAsInSlurm) {
  const std::string conf = "TaskPlugin=task/cgroup\nPartitionName=a";
  SlurmImport strict, unknown;
  ASSERT_TRUE(read(&strict, {{"slurm.conf", conf}, {"cgroup.conf", "ConstrainRAMSpace=yes"}}).ok());
  EXPECT_TRUE(op_of<QueueControl>(strict.changes({}, {}), 0).queue.all_memory);
  EXPECT_EQ(strict.report().warnings.size(), 0U);
  ASSERT_TRUE(read(&unknown, {{"slurm.conf", conf}}).ok());
  ASSERT_EQ(unknown.report().warnings.size(), 1U);
  EXPECT_NE(unknown.report().warnings[0].find("cgroup.conf, which cannot be read"),
            std::string::npos);
}

TEST(SlurmImport, ADefaultIsNamedOnlyBesideTheSettingThatItAffects) {
  for (const std::string written_out : {"", "PrologEpilogTimeout=65534\n"}) {
    for (const std::string prolog : {"", "Prolog=/p Epilog=/e\n"}) {
      SlurmImport import;
      ASSERT_TRUE(read(&import, {{"slurm.conf", written_out + prolog + "PartitionName=a"}}).ok());
      size_t named = 0;
      for (const ImportReport::Row& row : import.report().rows)
        named += row.harmful && row.slurm == "PrologEpilogTimeout=65534" ? 1 : 0;
      EXPECT_EQ(named, prolog.empty() ? 0U : 1U) << written_out << prolog;
    }
  }
}

TEST(SlurmImport, PartitionsInheritTheClustersPreemptMode) {
  SlurmImport import;
  ASSERT_TRUE(read(&import, {{"slurm.conf",
                              "PreemptType=preempt/partition_prio PreemptMode=REQUEUE\n"
                              "PartitionName=a\nPartitionName=b PreemptMode=OFF"}})
                  .ok());
  EXPECT_TRUE(op_of<QueueControl>(import.changes({}, {}), 0).queue.preemptible);
  EXPECT_FALSE(op_of<QueueControl>(import.changes({}, {}), 1).queue.preemptible);
}

TEST(SlurmImport, EachWorkerOffersWhatSlurmGaveItsNode) {
  SlurmImport import;
  ASSERT_TRUE(read(&import, {{"slurm.conf",
                              "NodeName=g[1-2] CPUs=30 RealMemory=9000 MemSpecLimit=1000 "
                              "Gres=gpu:a100_80gb:3,fpga:1\nNodeName=c1\nPartitionName=p\n"},
                             {"gres.conf",
                              "NodeName=g[1-2] Name=gpu File=/dev/nvidia[1-2]\n"
                              "NodeName=g2 Name=gpu File=/dev/nvidia5\n"}})
                  .ok());
  const std::map<std::string, std::string> tables = import.workers().tables().value();
  EXPECT_EQ(tables.size(), 3U);
  EXPECT_EQ(tables.at("g2"),
            "[worker]\nname = \"g2\"\ncpus = 30\nmemory_mb = 8000\n"
            "gres = \"gpu:a100_80gb:3,fpga:1\"\ngpu_devices = \"/dev/nvidia[1-2],/dev/nvidia5\"\n");
  EXPECT_EQ(tables.at("c1"), "[worker]\nname = \"c1\"\ngres = \"gpu:0\"\n");
}

TEST(SlurmImport, WhatHasNoCounterpartIsTold) {
  SlurmImport import;
  ASSERT_TRUE(read(&import, {{"slurm.conf", kConf},
                             {"gres.conf",
                              "NodeName=n4 Name=gpu File=/dev/nvidia[0-1]\nName=fpga Count=1\n"}})
                  .ok());
  EXPECT_EQ(
      text_of(import, ImportReport::kByHand),
      "slurm.conf:5 Prolog=/etc/slurm/prolog.sh -> xcecd --prolog /etc/slurm/prolog.sh\n"
      "slurm.conf:9 NodeName=n[1-3] Feature=small -> on each host, run: xcecd --cpus 16 "
      "--memory-mb 64000 --features small --gres gpu:0; or use --worker-settings\n"
      "slurm.conf:10 NodeName=n4 Gres=gpu:2,fpga:1 -> on each host, run: xcecd --cpus 16 "
      "--memory-mb 64000 --gres gpu:2,fpga:1; or use --worker-settings\n"
      "gres.conf:1 NodeName=n4 Name=gpu File=/dev/nvidia[0-1] -> add to the worker's list: xcecd "
      "--gpu-devices '/dev/nvidia[0-1]'; or use --worker-settings\n");
  const std::string missing = text_of(import, ImportReport::kMissing);
  EXPECT_NE(missing.find("NewIn2031=yes"), std::string::npos);
  EXPECT_NE(missing.find("OverSubscribe=FORCE"), std::string::npos);
  EXPECT_EQ(missing.find("SlurmctldHost"), std::string::npos) << "about Slurm itself";
}

TEST(SlurmImport, ADumpBecomesAccounts) {
  SlurmImport import;
  const char* const dump =
      "# To edit this file ...\n"
      "Cluster - 'lab':Fairshare=1:QOS='normal'\n"
      "Parent - 'root'\n"
      "User - 'root':DefaultAccount='root':AdminLevel='Administrator'\n"
      "Account - 'physics':Description='a: b':Fairshare=30:GrpTRES=cpu=100\n"
      "Parent - 'physics'\n"
      "Account - 'optics':Fairshare=2:Priority=60\n"
      "User - 'ann':DefaultAccount='physics':MaxJobs=5:QOS='high,normal'\n";
  ASSERT_TRUE(read(&import, {{"accounts", dump}}).ok());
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
  EXPECT_EQ(ann.qos, (std::vector<std::string>{"normal", "high"})) << "the default comes first";
  EXPECT_EQ(text_of(import, ImportReport::kMissing),
            "accounts:7 Priority=60 -> set the priority on a QOS instead\n");
}

TEST(SlurmImport, FollowsIncludeAndNodeSetInEverySpelling) {
  SlurmImport import;
  ASSERT_TRUE(
      read(&import, {{"slurm.conf",
                      "\xef\xbb\xbfPartitionName = a Nodes = pair,big, AllowGroups= x,\\\r\ny"
                      " # it's a comment\r\nClusterName=Lab\r\ninclude %c.conf\r\n"},
                     {"lab.conf",
                      "NodeName=g[1,3] Feature=big\nNodeSet=big Feature=big\n"
                      "NodeSet=pair Nodes=n[1-2]\nPartitionName=b Nodes= MaxTime=1\n"
                      "PartitionName=c\n"}})
          .ok());
  const auto changes = import.changes({}, {});
  EXPECT_EQ(op_of<QueueControl>(changes, 0).queue.hosts, "n[1-2],g[1,3]");
  EXPECT_EQ(op_of<QueueControl>(changes, 0).queue.allowed_groups,
            (std::vector<std::string>{"x", "y"}));
  EXPECT_EQ(op_of<QueueControl>(changes, 1).queue.hosts, kNoHosts);
  EXPECT_EQ(op_of<QueueControl>(changes, 1).queue.max_time_s, 60U);
  EXPECT_EQ(op_of<QueueControl>(changes, 2).queue.hosts, kNoHosts);
}

TEST(SlurmImport, StopsAtWhatItCannotRead) {
  const auto error = [](const char* file, const char* text) {
    SlurmImport import;
    return std::string(read(&import, {{file, text}}).message());
  };
  EXPECT_EQ(error("accounts", "# nothing\n"),
            "accounts is empty; recreate it with 'sacctmgr dump'");
  EXPECT_EQ(error("qos", "\n"), "qos is empty; recreate it with 'sacctmgr -P show qos'");
  EXPECT_EQ(error("slurm.conf", "\nInclude gone.conf"), "slurm.conf:2: cannot read gone.conf");
  EXPECT_NE(error("slurm.conf", "Include slurm.conf").find("include itself"), std::string::npos);
  EXPECT_NE(error("accounts", "Acount - 'lab'"), "");
  EXPECT_NE(error("accounts", "Parent - 'lab'\nUser - 'ann'"), "");
  EXPECT_NE(error("qos", "normal|0|"), "");
}

TEST(SlurmImport, ClosesWhatHasARestrictionThatCannotBeEnforced) {
  const std::map<std::string, std::string> files = {
      {"slurm.conf", "PartitionName=a Nodes=ALL ReqResv=YES State=UP"},
      {"accounts", "QOS - 'normal':MaxJobsPerAccount=1\nAccount - 'lab':GrpTRES=gres/gpu:a100=1"}};
  SlurmImport strict, wider(true);
  ASSERT_TRUE(read(&strict, files).ok() && read(&wider, files).ok());
  auto changes = strict.changes({}, {});
  EXPECT_EQ(quota_limit(op_of<PolicyControl>(changes, 0).policy.qos.all, &Quota::max_submitted),
            0U);
  EXPECT_EQ(op_of<QueueControl>(changes, 2).action, QueueAction::kClose);
  EXPECT_EQ(op_of<QueueControl>(changes, 3).action, QueueAction::kStart);
  EXPECT_EQ(
      quota_limit(op_of<PolicyControl>(changes, 4).policy.association.quota, &Quota::max_submitted),
      0U);
  changes = wider.changes({}, {});
  EXPECT_EQ(op_of<QueueControl>(changes, 2).action, QueueAction::kOpen);
  EXPECT_FALSE(has_limits(op_of<PolicyControl>(changes, 4).policy.association.quota));
}

TEST(SlurmImport, AnythingCanBeRead) {
  for (const char* text : {"", "\\", "'", "PartitionName", "PartitionName=a MaxTime=soon",
                           "= = =", "NodeName=", "Licenses=:,x:0", "User - ", " - ", "\xff\xfe"}) {
    for (const char* file : {"slurm.conf", "gres.conf", "accounts", "qos"}) {
      SlurmImport import;
      if (read(&import, {{file, text}}).ok()) (void)import.changes({}, {});
    }
  }
}

TEST(SlurmImport, KeepsMemoryPerCpuFlagsAndLimitsPerJobAndPartition) {
  SlurmImport import;
  ASSERT_TRUE(read(&import, {{"slurm.conf",
                              "MaxMemPerCPU=4000 DefMemPerCPU=3000\n"
                              "PartitionName=cpu Nodes=ALL\n"
                              "PartitionName=gpu Nodes=ALL MaxMemPerCPU=2000\n"},
                             {"qos", "Name|Flags|MaxTRESMins\nnormal|DenyOnLimit|cpu=60\n"},
                             {"accounts",
                              "Account - 'lab':MaxTRESMinsPerJob=cpu=99\nParent - 'lab'\n"
                              "User - 'ann':MaxJobs=8\nUser - 'ann':Partition='gpu':MaxJobs=1\n"}})
                  .ok());
  std::map<std::string, Queue> queues;
  std::map<std::string, Policy> policies;
  for (const SlurmImport::Change& change : import.changes({}, {})) {
    if (const auto* const put = std::get_if<PolicyControl>(&change.op))
      policies[change.name] = put->policy;
    const auto* const control = std::get_if<QueueControl>(&change.op);
    if (control == nullptr) continue;
    EXPECT_NE(control->action, QueueAction::kClose) << change.name;
    queues[control->queue.name] = control->queue;
  }
  EXPECT_EQ(queues["cpu"].max_memory_per_cpu_mb, 4000U);
  EXPECT_EQ(queues["gpu"].max_memory_per_cpu_mb, 2000U);
  EXPECT_EQ(queues["gpu"].default_memory_per_cpu_mb, 2000U);
  EXPECT_TRUE(policies["qos normal"].qos.deny_on_limit);
  EXPECT_EQ(policies["qos normal"].qos.job_budgets.at(0).minutes, 60U);
  EXPECT_EQ(policies["account lab"].association.job_budgets.at(0).minutes, 99U);
  const Association& ann = policies["account lab user ann"].association;
  EXPECT_EQ(ann.quota.max_running, 8U);
  EXPECT_TRUE(ann.queues.empty());
  ASSERT_EQ(ann.queue_limits.size(), 1U);
  EXPECT_EQ(ann.queue_limits[0].quota.max_running, 1U);
}

}  // namespace
}  // namespace xce::cli
