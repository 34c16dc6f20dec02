#include "frontend/text/user_name.h"

#include <gtest/gtest.h>

namespace xce::slurm {
namespace {

constexpr uint32_t kUnusedUid = 3'999'999;

TEST(UserName, AKnownUidBecomesItsName) {
  EXPECT_EQ(UserName::typed("0").text(), "root");
  EXPECT_TRUE(UserName::typed("0").is("root"));
  EXPECT_FALSE(UserName::typed("0").is("ann", 0));
}

TEST(UserName, AnUnknownUidSelectsByNumberOrByName) {
  const UserName user = UserName::typed("03999999");
  EXPECT_TRUE(user.is_valid());
  EXPECT_TRUE(user.is("ann", kUnusedUid));
  EXPECT_TRUE(user.is("03999999"));
  EXPECT_FALSE(user.is("ann"));
  EXPECT_FALSE(user.is("ann", kUnusedUid + 1));
}

TEST(UserName, OnlyDigitsAreAUid) {
  for (const char* const word : {"+0", "-0", " 0", "0x0", "4294967296"}) {
    EXPECT_FALSE(UserName::typed(word).is("root", 0)) << word;
    EXPECT_FALSE(UserName::typed(word).is_valid()) << word;
  }
}

TEST(UserName, OnlyAnEmptyListSelectsAll) {
  EXPECT_TRUE(selects_user(typed_users(""), "ann"));
  EXPECT_TRUE(selects_user(typed_users("bob,0"), "root"));
  EXPECT_FALSE(selects_user(typed_users("bob,0"), "ann"));
}

}  // namespace
}  // namespace xce::slurm
