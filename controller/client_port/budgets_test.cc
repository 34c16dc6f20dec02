#include "controller/client_port/budgets.h"

#include <gtest/gtest.h>

namespace xce::service {
namespace {

Identity person(const std::string& user, uint32_t uid) {
  Identity who;
  who.role = Role::kUser;
  who.user = user;
  who.uid = uid;
  return who;
}

class BudgetsTest : public ::testing::Test {
 protected:
  BudgetsTest() {
    budgets_.set_limits([](const std::string& user) {
      xce::Limits limits;
      limits.connections = 2;
      limits.requests_per_s = user == "bob" ? 3 : 100;
      return limits;
    });
  }
  Budgets budgets_;
  const Identity ann_ = person("ann", 1000), bob_ = person("bob", 1001), root_ = person("root", 0);
};

TEST_F(BudgetsTest, ConnectionsAreCountedByUser) {
  for (const Identity* who : {&ann_, &root_})
    for (int i = 0; i < 2; ++i) {
      EXPECT_EQ(budgets_.too_many_connections(*who, 9), "");
      budgets_.count_connection(*who, 1);
    }
  EXPECT_NE(budgets_.too_many_connections(ann_, 9).text().find("the limit is 2"),
            std::string::npos);
  EXPECT_EQ(budgets_.too_many_connections(bob_, 9), "");
  EXPECT_EQ(budgets_.too_many_connections(root_, 9), "");
  budgets_.count_connection(ann_, -1);
  EXPECT_EQ(budgets_.too_many_connections(ann_, 9), "");
}

TEST_F(BudgetsTest, AUserIsCrowdedAboveHalfOfTheLimit) {
  budgets_.count_connection(ann_, 1);
  EXPECT_FALSE(budgets_.is_crowded(ann_, 9));
  for (const Identity* who : {&ann_, &root_, &root_}) budgets_.count_connection(*who, 1);
  EXPECT_TRUE(budgets_.is_crowded(ann_, 9));
  EXPECT_FALSE(budgets_.is_crowded(bob_, 9));
  EXPECT_FALSE(budgets_.is_crowded(root_, 9));
}

TEST_F(BudgetsTest, OfFewPlacesNobodyTakesAll) {
  EXPECT_EQ(budgets_.too_many_connections(ann_, 1), "");
  budgets_.count_connection(ann_, 1);
  EXPECT_NE(budgets_.too_many_connections(ann_, 1).text().find("LimitNOFILE"), std::string::npos);
  EXPECT_EQ(budgets_.too_many_connections(bob_, 1), "");
}

TEST_F(BudgetsTest, RequestsAreCountedByTheSecond) {
  for (int i = 0; i < 3; ++i) EXPECT_EQ(budgets_.too_many_requests(bob_, 5000), "");
  EXPECT_NE(budgets_.too_many_requests(bob_, 5999).text().find("limit of 3 requests per second"),
            std::string::npos);
  const CodedText refusal = budgets_.too_many_requests(bob_, 5999);
  EXPECT_EQ(refusal.code(), "request_rate_limit");
  EXPECT_EQ(refusal.arguments(), (std::vector<std::string>{"bob", "3"}));
  EXPECT_EQ(budgets_.too_many_requests(ann_, 5999), "");
  EXPECT_EQ(budgets_.too_many_requests(bob_, 6000), "");
  for (int i = 0; i < 1000; ++i) EXPECT_EQ(budgets_.too_many_requests(root_, 6000), "");
}

}  // namespace
}  // namespace xce::service
