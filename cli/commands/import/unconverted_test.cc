// Through SlurmImport: every line of slurm.conf gets a row.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "cli/commands/import/slurm_import.h"
#include "frontend/text/slurm_keys.h"

namespace xce::cli {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

std::unique_ptr<SlurmImport> import_of(const std::string& conf) {
  auto import = std::make_unique<SlurmImport>();
  EXPECT_TRUE(import->read({"f", "", "", ""}, [&conf](const std::string&) { return conf; }).ok());
  return import;
}

// "MaxTime=60 -> ...", of the rows with this fate.
std::vector<std::string> rows_with(ImportReport::Fate fate, const std::string& conf) {
  std::vector<std::string> rows;
  const auto import = import_of(conf);
  for (const ImportReport::Row& row : import->report().rows)
    if (row.fate == fate) rows.push_back(row.slurm + " -> " + row.xce);
  return rows;
}

TEST(SlurmKeys, EachKeyIsListedOnceAndEachOptionHasItsKey) {
  const std::set<std::string> lines = {"", "NodeName", "NodeSet", "PartitionName"};
  for (const SlurmKeys& row : all_slurm_keys()) {
    for (const std::string& name : row.each_name())
      EXPECT_EQ(find_slurm_key(row.scope, name), &row) << name;
    if (lines.count(row.scope) != 0) continue;
    const SlurmKeys* const key =
        find_slurm_key(same_word(row.scope, "State") ? "NodeName" : "", row.scope);
    EXPECT_TRUE(key != nullptr && key->effect == SlurmKeys::kOptions) << row.scope;
  }
}

TEST(SlurmKeys, EveryKeyOfTheClusterGetsARowWhateverItsValue) {
  for (const SlurmKeys& keys : all_slurm_keys()) {
    for (const std::string& name :
         *keys.scope == '\0' ? keys.each_name() : std::vector<std::string>()) {
      for (const char* value : {"", "0", "1", "NO", "OFF", "priority/basic"}) {
        const auto import = import_of(name + "=" + value);
        std::vector<std::string> named;
        for (const ImportReport::Row& row : import->report().rows)
          if (row.where == "f:1" && row.xce != "unknown setting") named.push_back(row.slurm);
        EXPECT_THAT(named, Contains(HasSubstr(name))) << name << "=" << value;
      }
    }
  }
}

TEST(SlurmKeys, EveryKeyOfAPartitionIsKnownToItsReader) {
  for (const SlurmKeys& keys : all_slurm_keys()) {
    if (!same_word(keys.scope, "PartitionName")) continue;
    for (const std::string& name : keys.each_name()) {
      QueueSettings queue;
      EXPECT_NE(take_setting({name, "1"}, &queue).message(), "unknown setting") << name;
    }
  }
}

TEST(Unconverted, NoPrefixHidesAnUnknownKeyOrOption) {
  EXPECT_THAT(rows_with(ImportReport::kMissing,
                        "SlurmNovelty=1\nPriorityWeightLuck=0\nSchedulerParameters=defer,bf_new=2\n"
                        "NodeName=n1 Color=red\n"),
              ElementsAre(HasSubstr("SlurmNovelty=1 -> unknown"),
                          HasSubstr("PriorityWeightLuck=0 -> unknown"),
                          HasSubstr("SchedulerParameters=bf_new=2 -> unknown"),
                          HasSubstr("Color=red -> unknown")));
}

TEST(Unconverted, NamesWhatChangesJobs) {
  for (const std::string line : {"SelectType=select/cray_aries", "PriorityFlags=MAX_TRES",
                                 "PriorityUsageResetPeriod=MONTHLY", "PrivateData=reservations",
                                 "SchedulerParameters=max_switch_wait=864000"})
    EXPECT_THAT(rows_with(ImportReport::kMissing, line), ElementsAre(HasSubstr(line + " -> ")));
  EXPECT_THAT(import_of("PrivateData=jobs,nodes")->report().warnings,
              ElementsAre(HasSubstr("PrivateData=nodes is not converted")));
}

TEST(Unconverted, AValueThatAsksForNothingHasNoEffect) {
  for (const char* line : {"UsePAM=0", "JobCompType=jobcomp/none", "PrivateData=none"}) {
    EXPECT_EQ(rows_with(ImportReport::kNoEffect, line).size(), 1U) << line;
    EXPECT_THAT(import_of(line)->report().warnings, IsEmpty());
  }
}

TEST(Unconverted, ShowsNoPassword) {
  EXPECT_THAT(rows_with(ImportReport::kNoEffect, "AccountingStoragePass=secret"),
              ElementsAre(Not(HasSubstr("secret"))));
}

TEST(Unconverted, AdvisesOneScriptForSeveralPrologs) {
  EXPECT_THAT(rows_with(ImportReport::kByHand, "Prolog=/p/*\nEpilog=/a\nEpilog=/b\n"),
              ElementsAre(HasSubstr("takes one program"), "Epilog=/a -> xcecd --epilog /a",
                          HasSubstr("takes one program")));
}

TEST(SlurmImport, TheClustersDefaultsForStepsBecomeThoseOfItsQueues) {
  const auto import = import_of(
      "PartitionName=a Nodes=ALL GraceTime=0\nPartitionName=b Nodes=ALL GraceTime=90\n"
      "KillWait=60\nKillOnBadExit=1\nWaitTime=600\n");
  const std::vector<SlurmImport::Change> changes = import->changes({}, {});
  const Queue& first = std::get<QueueControl>(changes.at(0).op).queue;
  EXPECT_TRUE(first.kill_on_bad_exit);
  EXPECT_EQ(first.wait_time_s, 600U);
  EXPECT_EQ(first.grace_s, 60U);
  EXPECT_EQ(std::get<QueueControl>(changes.at(1).op).queue.grace_s, 60U);
  EXPECT_EQ(std::get<QueueControl>(changes.at(1).op).queue.preempt_notice_s, 90U);
  EXPECT_FALSE(import_of("WaitTime=long\nPartitionName=a Nodes=ALL")->report().any_closed);
}

TEST(SlurmImport, SetsFairShareAndBackfill) {
  const auto settings_of = [](const std::string& conf) {
    return import_of(conf)->priorities().applied_to(default_scheduling());
  };
  EXPECT_TRUE(are_same(settings_of("PartitionName=a Nodes=ALL"), default_scheduling()));
  EXPECT_EQ(settings_of("PriorityDecayHalfLife=14-0").fair_share_half_life_s, 14U * 86'400);
  EXPECT_EQ(settings_of("PriorityType=priority/basic").fair_share_half_life_s, 0U);
  EXPECT_EQ(settings_of("SchedulerType=sched/builtin").backfill, "none");
}

}  // namespace
}  // namespace xce::cli
