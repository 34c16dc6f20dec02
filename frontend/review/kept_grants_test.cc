#include "frontend/review/kept_grants.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>

#include "model/accounting/inheritance.h"

namespace xce::cli {
namespace {

using Records = std::map<std::string, Policy>;

Association& record_in(Records& all, const std::string& account, const std::string& user = "") {
  Association& record = all[association_key(account, user)].association;
  record.account = account;
  record.user = user;
  return record;
}

TEST(KeptGrants, NamesWhatARestrictionDoesNotReach) {
  Records before;
  record_in(before, "lab");
  record_in(before, "wet").parent = "lab";
  record_in(before, "wet").qos = {"normal", "urgent"};
  record_in(before, "wet", "ann").quota.max_time_s = 7200;
  record_in(before, "wet", "bob").quota.max_time_s = 60;
  record_in(before, "other").qos = {"urgent"};
  Records after = before;
  record_in(after, "lab").qos = {"normal"};
  record_in(after, "lab").user_defaults.max_time_s = 3600;
  EXPECT_THAT(
      kept_grants(before, after),
      testing::ElementsAre(
          "account wet keeps QOS urgent, which account lab may no longer use",
          "account wet user ann keeps max_time_s 7200, while account wet allows 3600 per user"));
  EXPECT_THAT(kept_grants(after, after), testing::IsEmpty());
  const Records& lifted = before;
  EXPECT_THAT(kept_grants(after, lifted), testing::IsEmpty());
}

TEST(KeptGrants, IncludeLimitsPerQueueAndBudgetsPerJob) {
  Records before;
  record_in(before, "lab");
  record_in(before, "lab", "ann").queue_limits = {{"gpu", {}}};
  record_in(before, "lab", "ann").queue_limits[0].quota.max_running = 8;
  record_in(before, "lab", "ann").job_budgets = {{"cpu", 600}, {"node", 5}};
  Records after = before;
  record_in(after, "lab").user_defaults.max_running = 2;
  record_in(after, "lab").job_budgets = {{"cpu", 60}, {"node", 5}};
  EXPECT_THAT(
      kept_grants(before, after),
      testing::ElementsAre(
          "account lab user ann in queue gpu keeps max_running 8, while account lab allows 2 "
          "per user",
          "account lab user ann keeps 600 cpu minutes per job, while account lab allows 60"));
  EXPECT_THAT(kept_grants(after, after), testing::IsEmpty());
}

}  // namespace
}  // namespace xce::cli
