#include "slurm/commands/accounts.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <sstream>

#include "slurm/commands/accounts_show.h"

namespace xce::slurm {
namespace {

using testing::HasSubstr;

Policy member(const char* account, const char* user, bool is_default = false) {
  Policy policy;
  policy.association.account = account;
  policy.association.user = user;
  policy.association.is_default = is_default;
  return policy;
}
Policy quality(const char* name) {
  Policy policy;
  policy.kind = PolicyKind::kQos;
  policy.qos.name = name;
  return policy;
}

const std::vector<Policy>& all() {
  static const auto* const kAll = new std::vector<Policy>{
      member("lab", ""),        member("lab", "ann", true),     member("physics", ""),
      member("physics", "ann"), member("physics", "bob", true), quality("high")};
  return *kAll;
}

AccountRequest request_of(const std::string& text) {
  std::istringstream in(text);
  std::vector<std::string> words;
  for (std::string word; in >> word;) words.push_back(word);
  const auto request = AccountRequest::of(words);
  EXPECT_TRUE(request.ok()) << request.status();
  return request.value_or(AccountRequest());
}

std::string text_of(const std::string& text,
                    std::vector<const char*> options = {"noheader", "parsable2"}) {
  Given given;
  for (const char* option : options) given.add(option);
  const auto shows = shown(request_of(text), given, all());
  return shows.ok() ? *shows : std::string(shows.status().message());
}

std::string keys_of(const std::string& text, AccountChange change) {
  const auto records = changed(request_of(text), change, all());
  if (!records.ok()) return std::string(records.status().message());
  std::string out;
  for (const Policy& record : *records) out += key_of(record) + "\n";
  return out;
}

TEST(Accounts, AreListedAsClientsAsk) {
  EXPECT_EQ(text_of("user ann format=account%256", {"noheader", "parsable2", "associations"}),
            "lab\nphysics\n");
  EXPECT_EQ(text_of("users withassoc format=account,user where user=ann cluster=any"),
            "lab|ann\nphysics|ann\n");
  EXPECT_EQ(text_of("user format=user,defaultaccount"), "ann|lab\nbob|physics\n");
  EXPECT_EQ(text_of("user nobody"), "");
  EXPECT_EQ(text_of("qos format=name"), "normal\nhigh\n");
  EXPECT_EQ(text_of("cluster format=cluster"), "xce\n");
  EXPECT_EQ(text_of("account format=colour"), "Unknown field 'colour'");
  EXPECT_EQ(text_of("account colour=red"), "Unknown condition: colour");
  EXPECT_FALSE(AccountRequest::of({"planet"}).ok());
}

std::string table_of(const std::string& text, const std::vector<Policy>& records = all()) {
  Given given;
  given.add("parsable2");
  return shown(request_of(text), given, records).value();
}

TEST(Accounts, TheDefaultColumnsAreThoseOfSlurm) {
  constexpr char kEach[] = "MaxJobs|MaxNodes|MaxCPUs|MaxSubmit|MaxWall|MaxCPUMins|QOS|Def QOS\n";
  EXPECT_EQ(table_of("user none withassoc"),
            std::string("User|Def Acct|Admin|Cluster|Account|Partition|Share|Priority|") + kEach);
  EXPECT_EQ(table_of("account none withassoc"),
            std::string("Account|Descr|Org|Cluster|ParentName|User|Share|Priority|GrpJobs|GrpNodes|"
                        "GrpCPUs|GrpMem|GrpSubmit|GrpWall|GrpCPUMins|") +
                kEach);
}

TEST(Accounts, EveryParentHasARow) {
  constexpr char kTree[] = "assoc user= format=account,parent";
  constexpr char kRows[] = "Account|ParentName\nroot|\nlab|root\nphysics|root\n";
  EXPECT_EQ(table_of(kTree), kRows);
  std::vector<Policy> stored = all();
  stored.push_back(member("root", ""));
  EXPECT_EQ(table_of(kTree, stored), kRows);
  EXPECT_EQ(table_of("account parent=root format=account"), "Account\nlab\nphysics\n");
}

TEST(Accounts, AUserHasARecordInEachAccount) {
  EXPECT_EQ(keys_of("user eve,bob account=lab,physics", AccountChange::kAdd),
            "account lab user eve\naccount physics user eve\naccount lab user bob\n")
      << "the other one is there";
  EXPECT_NE(keys_of("user eve", AccountChange::kAdd).find("account=lab"), std::string::npos);
  EXPECT_EQ(keys_of("user ann where account=lab set maxjobs=5", AccountChange::kModify),
            "account lab user ann\n");
}

TEST(Accounts, WhatIsSetIsChanged) {
  const auto records = changed(request_of("user ann set defaultaccount=physics fairshare=3"),
                               AccountChange::kModify, all());
  ASSERT_TRUE(records.ok()) << records.status();
  ASSERT_EQ(records->size(), 2u);
  EXPECT_FALSE((*records)[0].association.is_default);
  EXPECT_TRUE((*records)[1].association.is_default);
  EXPECT_EQ((*records)[1].association.shares, 3u);
  const auto qos = changed(request_of("qos low priority=-5"), AccountChange::kAdd, all());
  EXPECT_EQ(qos->back().qos.priority, -5);
  EXPECT_NE(keys_of("qos high set gracetime=60", AccountChange::kModify).find("gracetime=60"),
            std::string::npos);
}

TEST(Accounts, PreemptionAndGuaranteesAreSettings) {
  const auto qos =
      changed(request_of("qos high set Preempt=a,b Preempt+=c Preempt-=a PreemptExemptTime=5"),
              AccountChange::kModify, all());
  ASSERT_TRUE(qos.ok()) << qos.status();
  EXPECT_EQ(qos->back().qos.preempts, (std::vector<std::string>{"b", "c"}));
  EXPECT_EQ(qos->back().qos.min_run_s, 300U);
  const auto account =
      changed(request_of("account physics set Fairshare=parent GuaranteedTRES=cpu=8,gres/gpu=2"),
              AccountChange::kModify, all());
  ASSERT_TRUE(account.ok()) << account.status();
  EXPECT_TRUE(account->back().association.parent_shares);
  EXPECT_EQ(account->back().association.guaranteed_cpus, 8U);
  EXPECT_EQ(account->back().association.guaranteed_gpus, 2U);
}

Association modified(const std::string& text) {
  return changed(request_of(text), AccountChange::kModify, all()).value().back().association;
}

TEST(Accounts, ConditionsSelectAndAreNotSet) {
  EXPECT_EQ(keys_of("user where account=physics qos=old set maxjobs=5", AccountChange::kModify),
            "");
  EXPECT_EQ(keys_of("user set maxjobs=5 where defaultaccount=physics", AccountChange::kModify),
            "account physics user bob\n");
  EXPECT_EQ(keys_of("user bob maxjobs=5", AccountChange::kModify), "Unknown condition: maxjobs");
  EXPECT_EQ(keys_of("user bob set defaultaccount=lab", AccountChange::kModify),
            "user bob is not in account lab");
}

TEST(Accounts, ALimitOfZeroIsNotTheAbsenceOfALimit) {
  const Quota zero = modified("user bob set maxjobs=0 grptres=gres/gpu=0,mem=2G maxwall=0").quota;
  EXPECT_EQ(quota_limit(zero, &Quota::max_running), 0U);
  EXPECT_EQ(quota_limit(zero, &Quota::max_gpus), 0U);
  EXPECT_EQ(quota_limit(zero, &Quota::max_time_s), 0U);
  EXPECT_EQ(quota_limit(zero, &Quota::max_memory_mb), 2048U);
  EXPECT_EQ(quota_limit(zero, &Quota::max_cpus), std::nullopt);
  EXPECT_FALSE(has_limits(modified("user bob set maxjobs=0 maxjobs=-1").quota));
}

TEST(Accounts, TheDefaultQosLeavesTheListAlone) {
  using Names = std::vector<std::string>;
  EXPECT_EQ(modified("user bob set defaultqos=high").qos, Names{});
  EXPECT_EQ(modified("user bob set qos+=high").qos, (Names{"normal", "high"}));
  EXPECT_EQ(modified("user bob set qos-=high").qos, Names{"normal"});
  EXPECT_EQ(modified("user bob set qos=high,normal").qos, (Names{"normal", "high"}));
  EXPECT_EQ(modified("user bob set defaultqos=high qos=normal,high").qos,
            (Names{"high", "normal"}));
}

TEST(Accounts, AnAddedQosReachesAllListsBelowAndNamesTheNarrowerOnes) {
  std::vector<Policy> records = {member("lab", ""), member("lab", "ann"), member("lab", "bob"),
                                 quality("high"),   quality("low"),       quality("normal")};
  records[0].association.qos = {"normal"};
  records[1].association.qos = {"normal", "low"};
  records[2].association.qos = {"low"};
  const auto fewer =
      changed(request_of("account lab set qos+=high"), AccountChange::kModify, records);
  ASSERT_TRUE(fewer.ok()) << fewer.status();
  ASSERT_EQ(fewer->size(), 2U);
  EXPECT_EQ(fewer->back().association.user, "ann");
  EXPECT_EQ(fewer->back().association.qos, (std::vector<std::string>{"normal", "low", "high"}));
}

TEST(Accounts, TheUsersOfAnAccountGoFirst) {
  EXPECT_EQ(keys_of("account physics", AccountChange::kRemove),
            "account physics user ann\naccount physics user bob\naccount physics\n");
  EXPECT_NE(keys_of("account", AccountChange::kRemove), "") << "never all of them";
}

TEST(Accounts, AnEmptyOrForeignSelectorNeverWidensAChange) {
  for (const char* text :
       {"user name= account=lab", "user name=, account=lab", "user user=", "user ann account=",
        "user partition=", "account user=", "assoc user= account=lab", "assoc name=x account=lab",
        "qos account=lab", "qos user=ann", "qos high user=", "coordinator account=lab names="})
    EXPECT_FALSE(changed(request_of(text), AccountChange::kRemove, all()).ok()) << text;
  EXPECT_FALSE(
      changed(request_of("assoc user= set maxjobs=1"), AccountChange::kModify, all()).ok());
  EXPECT_EQ(keys_of("assoc user= account=lab set maxjobs=1", AccountChange::kModify),
            "account lab\n");
  EXPECT_EQ(text_of("user name="), "");
}

std::string warnings_of(const std::string& text, AccountChange change,
                        const std::vector<Policy>& records = all()) {
  std::vector<std::string> warnings;
  const auto done = changed(request_of(text), change, records, &warnings);
  if (!done.ok()) return "refused: " + std::string(done.status().message());
  return warnings.empty() ? "" : warnings[0];
}

TEST(Accounts, AChangeInAnotherClusterIsRefused) {
  EXPECT_THAT(warnings_of("user ann cluster=old", AccountChange::kRemove),
              HasSubstr("refused: No cluster 'old'"));
  EXPECT_EQ(warnings_of("user ann cluster=xce", AccountChange::kRemove), "");
}

TEST(Accounts, SettingsOfAnotherPartitionAreNeverDropped) {
  std::vector<Policy> stored = all();
  stored[1].association.queues = {"cpu"};
  stored[1].association.quota.max_running = 2;
  stored[1].association.budgets = {{"cpu", 60}};
  const auto add = [&stored](const std::string& words) {
    return warnings_of("user ann account=lab " + words, AccountChange::kAdd, stored);
  };
  EXPECT_THAT(add("partition=gpu qos=high"), HasSubstr("refused: "));
  EXPECT_THAT(add("fairshare=5"), HasSubstr("refused: "));
  EXPECT_EQ(add("partition=gpu grptresmins=cpu=60"), "");
  EXPECT_THAT(add("partition=gpu"), HasSubstr("same QOS and budgets"));
  EXPECT_THAT(add("partition=cpu maxjobs=1"), HasSubstr("keeps its settings"));
  EXPECT_THAT(add("defaultaccount=physics"), HasSubstr("DefaultAccount is ignored"));
}

// Applies changes to the records as the cluster would.
class ChangedAccounts : public testing::Test {
 protected:
  void apply(AccountChange change, const std::string& text) {
    const AccountRequest request = request_of(text);
    const auto records = changed(request, change, stored_);
    ASSERT_TRUE(records.ok()) << text << ": " << records.status();
    for (const Policy& record : *records) {
      const auto is_same = [&record](const Policy& one) { return key_of(one) == key_of(record); };
      stored_.erase(std::remove_if(stored_.begin(), stored_.end(), is_same), stored_.end());
      if (!is_removed(request, change, record)) stored_.push_back(record);
    }
  }
  std::string show(const std::string& text) const {
    Given given;
    given.add("noheader");
    given.add("parsable2");
    return shown(request_of(text), given, stored_).value_or("refused");
  }

  std::vector<Policy> stored_ = all();
};

// Slurm 22.05 has printed these rows after the same commands.
TEST_F(ChangedAccounts, EachPartitionOfAUserHasItsOwnLimits) {
  const auto rows = [this] { return show("assoc user=dan format=part,maxjobs,maxsubmit,maxtresmins"); };
  apply(AccountChange::kModify, "account lab set MaxJobs=7 MaxTRESMins=cpu=99");
  apply(AccountChange::kAdd, "user dan account=lab partition=normal,short MaxJobs=2");
  apply(AccountChange::kAdd, "user dan account=lab partition=mm");
  apply(AccountChange::kAdd, "user dan account=lab MaxSubmit=4");
  EXPECT_EQ(rows(), "|7|4|cpu=99\nmm|7||cpu=99\nnormal|2||cpu=99\nshort|2||cpu=99\n");
  apply(AccountChange::kModify, "user dan where partition=short set MaxJobs=3");
  apply(AccountChange::kModify, "user dan set MaxSubmit=9");
  apply(AccountChange::kModify, "user dan where partition= set MaxSubmit=8");
  EXPECT_EQ(rows(), "|7|8|cpu=99\nmm|7|9|cpu=99\nnormal|2|9|cpu=99\nshort|3|9|cpu=99\n");
  EXPECT_EQ(show("assoc partition=short format=user,maxjobs"), "dan|3\n");
  apply(AccountChange::kRemove, "user dan partition=short");
  EXPECT_EQ(rows(), "|7|8|cpu=99\nmm|7|9|cpu=99\nnormal|2|9|cpu=99\n");
  std::vector<std::string> omitted;
  EXPECT_THAT(dumped(stored_, {}, &omitted),
              HasSubstr("User - 'dan':Partition='normal':Fairshare='1':MaxJobs='2':"));
  EXPECT_THAT(warnings_of("user dan partition=mm set qos=high", AccountChange::kModify, stored_),
              HasSubstr("refused: "));
  apply(AccountChange::kRemove, "user dan partition=mm,normal");
  apply(AccountChange::kRemove, "user dan");
  EXPECT_EQ(rows(), "");
}

TEST_F(ChangedAccounts, DenyOnLimitAndMinutesPerJobAreStored) {
  const auto row = [this] { return show("qos small format=flags,maxtresmins,maxcpumins"); };
  apply(AccountChange::kAdd, "qos small Flags=DenyOnLimit MaxTRESMinsPerJob=cpu=60,node=50");
  EXPECT_EQ(row(), "DenyOnLimit|cpu=60,node=50|60\n");
  apply(AccountChange::kModify, "qos small set Flags-=DenyOnLimit MaxCPUMins=-1");
  EXPECT_EQ(row(), "|node=50|\n");
  apply(AccountChange::kModify, "qos small set Flags+=denyonlimit");
  apply(AccountChange::kModify, "qos small set Flags+=NoDecay");
  EXPECT_EQ(row(), "DenyOnLimit|node=50|\n");
  apply(AccountChange::kModify, "qos small set Flags=-1");
  EXPECT_EQ(row(), "|node=50|\n");
}

TEST(Accounts, ANameInADumpCannotBecomeASetting) {
  std::vector<Policy> stored = all();
  for (const char* name : {"eve':AdminLevel='Operator", "x'\nUser - 'eve", "\x1b[2J", " eve",
                           "eve\xc2\xa0", "o'brien"})
    stored.push_back(member("lab", name));
  std::vector<std::string> omitted;
  const std::string text = dumped(stored, {}, &omitted);
  EXPECT_EQ(omitted.size(), 5U);
  EXPECT_THAT(text, HasSubstr("User - 'o'brien':"));
  EXPECT_THAT(text, testing::Not(HasSubstr("eve")));
}

}  // namespace
}  // namespace xce::slurm
