// Rows in, text out: what sinfo and scontrol show of hosts and queues.
#include "slurm/display/host_rows.h"

#include <gtest/gtest.h>

#include <sstream>
#include <string>
#include <vector>

#include "model/codes/pools.h"
#include "model/review/pool_hosts.h"
#include "submission/slurm/words.h"
#include "slurm/display/completing.h"
#include "slurm/display/records.h"

namespace xce::slurm {
namespace {

Host host(const std::string& name, const std::string& feature) {
  Host host;
  host.attrs.name = name;
  host.attrs.cpus = 16;
  host.attrs.memory_mb = 64000;
  host.attrs.features = {feature};
  return host;
}

class HostRows : public ::testing::Test {
 protected:
  HostRows() {
    hosts_ = {host("n1", "small"), host("n2", "small"), host("n3", "small"), host("n4", "big")};
    hosts_[3].attrs.gres = {{"gpu", 2}};
    Queue day, night;
    day.name = "day";
    day.is_default = true;
    day.max_time_s = 86400;
    night.name = "night";
    night.hosts = "n[1-2]";
    night.max_time_s = 600;
    queues_ = {day, night};
    facts_.gres = kinds_of_gres(hosts_);
  }

  std::string text(const std::string& format, bool exact = false) {
    std::vector<std::string> unknown;
    const auto columns = columns_of(host_fields(), Spelling::kLetters, format, &unknown);
    return render(columns, joined(rows_of(queues_, hosts_, facts_), columns, exact), {false});
  }

  Facts facts_;
  std::vector<Host> hosts_;
  std::vector<Queue> queues_;
};

TEST_F(HostRows, HostsOfAQueueInTheSameStateAreOneLine) {
  EXPECT_EQ(text("%#P %.5a %.10l %.6D %.6t %N"),
            "day*     up 1-00:00:00      4   idle n[1-4]\n"
            "night    up      10:00      2   idle n[1-2]\n");
  hosts_[1].used_cpus = 4;
  hosts_[2].drained = true;
  hosts_[2].drain_reason = "bad fan";
  EXPECT_EQ(text("%P %t %N"),
            "day* drain n3\nday* mix n2\nday* idle n[1,4]\n"
            "night mix n2\nnight idle n1\n");
  EXPECT_EQ(text("%E|%T|%N"), "bad fan|drained|n3\nnone|mixed|n2\nnone|idle|n[1,4]\n");
}

TEST_F(HostRows, HostsOfSeveralQueuesCountOnce) {
  EXPECT_EQ(text("%D %F %C"), "4 0/4/0/4 0/64/0/64\n");
  EXPECT_EQ(text("%N"), "n[1-4]\n");
}

TEST_F(HostRows, HostsWithOtherFeaturesAreLinesOfTheirOwn) {
  EXPECT_EQ(text("%P %f %G %D"), "day* small (null) 3\nday* big gpu:2 1\nnight small (null) 2\n");
}

TEST_F(HostRows, NumbersThatDifferAreTheLeastWithAPlusSign) {
  hosts_[0].attrs.cpus = 8;
  EXPECT_EQ(text("%P %c"), "day* 8+\nnight 8+\n");
  EXPECT_EQ(text("%P %c %D", true), "day* 8 1\nday* 16 3\nnight 8 1\nnight 16 1\n");
}

TEST_F(HostRows, AQueueWithoutHostsIsThereIfQueuesAreShown) {
  queues_[1].hosts = "n9";
  EXPECT_EQ(text("%P %D %t"), "day* 4 idle\nnight 0 n/a\n");
  EXPECT_EQ(text("%D"), "4\n");
}

TEST_F(HostRows, AHostTellsOfEveryKindOfResourceHowMuchIsTaken) {
  hosts_[3].used_gres = {{"gpu", 1}};
  EXPECT_EQ(used_gres_text(hosts_[0], facts_), "gpu:0");
  EXPECT_EQ(used_gres_text(hosts_[3], facts_), "gpu:1");
}

TEST_F(HostRows, StatesTellWhatAHostDoesAndWhatIsWished) {
  Host one = hosts_[0];
  one.used_cpus = 16;
  one.running_jobs = 1;
  EXPECT_EQ(host_state(one, true), "alloc");
  one.drained = true;
  EXPECT_EQ(host_state(one, true), "drng");
  EXPECT_EQ(full_host_state(one), "allocated+drain");
  one.state = HostState::kUnreachable;
  EXPECT_EQ(host_state(one, true), "down*");
}

Policy cloud_pool(uint32_t max_hosts) {
  Pool pool{"c", "scripts", {}, "c[1-3],n1", 2, 4000};
  pool.max_hosts = max_hosts;
  Policy policy;
  policy.kind = PolicyKind::kPool;
  policy.pool = pool;
  return policy;
}

TEST_F(HostRows, UnusedNamesOfAPoolArePoweredOffAndCountAsIdle) {
  const std::vector<Host> joined_hosts = hosts_;
  hosts_ = cli::with_unstarted_hosts(joined_hosts, {cloud_pool(4)});
  EXPECT_EQ(text("%P %t %c %m %E %N"),
            "day* idle 16 64000 none n[1-4]\nday* idle~ 2 4000 none c[1-3]\n"
            "night idle 16 64000 none n[1-2]\n");
  EXPECT_EQ(text("%F %C"), "0/7/0/7 0/70/0/70\n");
  EXPECT_EQ(full_host_state(hosts_[0]), "idle+cloud+powered_down");
  hosts_.insert(hosts_.begin(), host("a1", "small"))->state = HostState::kUnreachable;
  EXPECT_EQ(text("%t"), "idle\nidle~\ndown*\n");
  hosts_ = cli::with_unstarted_hosts(joined_hosts, {cloud_pool(0)});
  EXPECT_EQ(host_state(hosts_[0], true), "drain~");
  EXPECT_EQ(full_host_state(hosts_[0]), "idle+cloud+drain+powered_down");
}

TEST_F(HostRows, HostsOfAPoolHaveSlurmsPowerStates) {
  Host one = hosts_[0];
  const auto words = [&one](InstancePhase phase, HostState state) {
    one.instance_of_pool = Instance{phase, "c", "key"};
    one.state = state;
    return host_state(one, true) + " " + full_host_state(one);
  };
  EXPECT_EQ(words(InstancePhase::kStarting, HostState::kGone),
            "idle# idle+cloud+not_responding+powering_up");
  EXPECT_EQ(words(InstancePhase::kRunning, HostState::kUp), "idle idle+cloud");
  EXPECT_EQ(words(InstancePhase::kRunning, HostState::kUnreachable),
            "down* down+cloud+not_responding");
  one.drained = true;
  EXPECT_EQ(words(InstancePhase::kStopping, HostState::kGone), "idle% idle+cloud+powering_down");
  one.used_cpus = one.running_jobs = 1;
  EXPECT_EQ(words(InstancePhase::kDraining, HostState::kDrained),
            "drng! mixed+cloud+drain+power_down");
}

TEST(PoolReasons, OnlyAFailingPoolMakesNodesUnavailable) {
  Job job;
  job.why = Why::kResources;
  job.reason = code::kStartingHosts(2, "s");
  EXPECT_EQ(reason_word(job), "Resources");
  job.reason = code::kWaitingForPoolRetry("c", "12:00", "no capacity");
  EXPECT_EQ(reason_word(job), "ReqNodeNotAvail");
}

TEST_F(HostRows, EveryColumnOfSinfosManualIsKnown) {
  std::istringstream names(
      "AllocMem AllocNodes Available Cluster Comment Cores CPUs CPUsLoad CPUsState DefaultTime "
      "Disk Extra Features features_act FreeMem Gres GresUsed Groups MaxCPUsPerNode Memory "
      "NodeAddr NodeAI NodeAIOT NodeHost NodeList Nodes OverSubscribe Partition PartitionName "
      "Port PreemptMode PriorityJobFactor PriorityTier Priority Reason Root Size "
      "SocketCoreThread Sockets StateCompact StateLong StateComplete Threads Time TimeStamp "
      "User UserLong Version Weight");
  for (std::string name; names >> name;) EXPECT_TRUE(find_name(host_fields(), name)) << name;
  for (const char letter : std::string("aAbBcCdDeEfFgGhHIlLmMnNoOpPrRsStTuUvVwXYZz"))
    EXPECT_TRUE(find_letter(host_fields(), letter)) << letter;
}

TEST_F(HostRows, RecordsHaveTheKeysThatClientsRead) {
  const std::string one = host_record(hosts_[3], {"day"}, facts_, true);
  for (const char* const part : {"NodeName=n4 ", " CPUTot=16 ", " ActiveFeatures=big ",
                                 " Gres=gpu:2 ", " State=IDLE ", " Partitions=day "})
    EXPECT_NE(one.find(part), one.npos) << part << " is not in " << one;

  std::vector<HostRow> rows = rows_of(queues_, hosts_, facts_);
  const HostRow night{&queues_[1], {&hosts_[0], &hosts_[1]}, &facts_};
  const std::string queue = queue_record(night, false);
  for (const char* const part :
       {"PartitionName=night\n", " Default=NO ", " MaxTime=00:10:00 ", "Nodes=n[1-2]\n",
        " TotalCPUs=32 ", " TotalNodes=2 ", "AllowAccounts=ALL"})
    EXPECT_NE(queue.find(part), queue.npos) << part << " is not in " << queue;
}

TEST_F(HostRows, SeveralFlagsGiveOneSuffix) {
  hosts_.resize(1);
  Host& one = hosts_[0];
  one.used_cpus = 16;
  one.running_jobs = 2;
  one.completing = {{7, 0, true}};
  EXPECT_EQ(text("%T"), "allocated+\n");
  facts_.reserved["n1"] = {"repair", true};
  EXPECT_EQ(text("%T"), "allocated$\n");
  HostReboot reboot;
  reboot.phase = RebootPhase::kWaiting;
  reboot.keep_scheduling = true;
  one.reboot = reboot;
  EXPECT_EQ(host_state(one, false), "allocated@");
}

TEST_F(HostRows, AHostIsPlannedDuringTheEpilogOfAnother) {
  hosts_.resize(2);
  for (Host& one : hosts_) {
    one.used_cpus = 16;
    one.running_jobs = 2;
    one.completing = {{7, 10, one.attrs.name == "n1"}};
  }
  Job next;
  next.spec.queue = "day";
  next.spec.nodes = 2;
  const auto states_with = [&](Why why) {
    next.why = why;
    plan_hosts_after_epilogs(rows_of(queues_, hosts_, facts_), {next}, &facts_);
    return text("%T");
  };
  EXPECT_EQ(states_with(Why::kDependency), "completing\nmixed\n");
  EXPECT_EQ(states_with(Why::kResources), "completing\nmixed-\n");
  const std::string record = host_record(hosts_[1], {"day"}, facts_, true);
  for (const char* const part : {" CPUAlloc=6 ", " State=MIXED+PLANNED "}) {
    EXPECT_NE(record.find(part), record.npos) << record;
  }
}

TEST(Completing, ARequeuedTaskIsNotNextInItsArray) {
  std::vector<Job> tasks(3);
  for (Job& task : tasks) task.array_id = 1;
  tasks[0].why = tasks[2].why = Why::kArrayLimit;
  AttemptLog requeued;
  requeued.behind_job = 9;
  tasks[0].attempts = requeued;
  AttemptLog completing;
  completing.completing_ms = 1;
  tasks[1].attempts = completing;
  EXPECT_EQ(tasks_behind_epilogs(&tasks), std::vector<Job*>{&tasks[2]});
  tasks.pop_back();
  EXPECT_EQ(tasks_behind_epilogs(&tasks), std::vector<Job*>{tasks.data()});
}

TEST_F(HostRows, MeasuredFiguresAreRangesOverTheHostsOfALine) {
  hosts_[0].load = HostLoad{10, 1000, 64000, 5, 1'700'000'000'000};
  hosts_[1].load = HostLoad{90, 9000, 64000, 1207, 1'700'000'000'000};
  EXPECT_EQ(text("%R %O %e"), "day 0.05-N/A 55000-N/A\nnight 0.05-12.07 55000-63000\n");
  EXPECT_EQ(text("%N %O %e", /*exact=*/true), "n1 0.05 63000\nn2 12.07 55000\nn[3-4] N/A N/A\n");
  facts_.time_format = "%s";
  const std::string record = host_record(hosts_[1], {}, facts_, true);
  for (const char* const part : {" CPULoad=12.07 ", " FreeMem=55000 ", " BootTime=1700000000 "})
    EXPECT_NE(record.find(part), std::string::npos) << part << " is not in " << record;
}

TEST_F(HostRows, OnlyADetailedRecordHasTheUsedResources) {
  hosts_[3].used_gres = {{"gpu", 1}};
  const auto has = [this](size_t host, bool details, const char* part) {
    return host_record(hosts_[host], {}, facts_, true, details).find(part) != std::string::npos;
  };
  EXPECT_TRUE(has(3, true, " Gres=gpu:2 GresDrain=N/A GresUsed=gpu:1 NodeAddr="));
  EXPECT_TRUE(has(3, false, " Gres=gpu:2 NodeAddr="));
  EXPECT_TRUE(has(0, true, " Gres=(null) GresDrain=N/A NodeAddr="));
}

}  // namespace
}  // namespace xce::slurm
