#include "controller/service/monitors/reach.h"

#include <gtest/gtest.h>

namespace xce::service {
namespace {

Reach::Hosts hosts(int n) {
  Reach::Hosts out;
  for (int i = 0; i < n; ++i) out["n" + std::to_string(i)];
  return out;
}

// A primary and a standby, and workers that say hello to the one that they reach.
class Story : public ::testing::Test {
 protected:
  // The first `reach` hosts reach the primary; the next `ask` ones ask for it at the standby.
  void pass(uint64_t ms, int reach, int ask) {
    for (const uint64_t until = now_ + ms; now_ < until; now_ += 500)
      for (int i = 0; i < reach + ask; ++i)
        (i < reach ? primary_ : standby_).came(hosts_, "n" + std::to_string(i), now_);
  }
  bool moves() {
    const size_t cut_off = standby_.count(hosts_, now_).cut_off;
    return Reach::better_there(primary_.count(hosts_, now_), cut_off);
  }

  const Reach::Hosts hosts_ = hosts(5);
  Reach primary_, standby_;
  uint64_t now_ = 1000000;
};

TEST_F(Story, AllAreCutOffFromThePrimary) {
  pass(10000, 5, 0);
  EXPECT_FALSE(moves());
  pass(1500, 0, 5);
  EXPECT_FALSE(moves()) << "an election, perhaps";
  pass(2500, 0, 5);
  EXPECT_TRUE(moves());
}

TEST_F(Story, MoreThanHalfAreCutOff) {
  pass(10000, 2, 3);
  EXPECT_TRUE(moves());
}

TEST_F(Story, FewAreCutOff) {
  pass(10000, 3, 2);
  EXPECT_FALSE(moves());
}

TEST_F(Story, AllAreGoneForGood) {
  pass(10000, 5, 0);
  pass(60000, 0, 0);
  EXPECT_FALSE(moves()) << "nobody asks anywhere";
}

TEST_F(Story, AllStartAgainAtOnce) {
  pass(10000, 5, 0);
  pass(60000, 0, 0);
  pass(500, 0, 5);  // they try the standby first, which sends them on
  EXPECT_FALSE(moves());
  pass(1000, 5, 0);
  EXPECT_FALSE(moves());
}

TEST_F(Story, WhoSpeaksForHostsThatThePrimaryHearsOfMovesNothing) {
  for (int second = 0; second < 10; ++second) {
    pass(1000, 5, 0);
    for (const auto& [name, host] : hosts_) standby_.came(hosts_, name, now_);
  }
  EXPECT_EQ(standby_.count(hosts_, now_).cut_off, 5u);
  EXPECT_FALSE(moves());
}

TEST_F(Story, UnknownNamesAreNotCounted) {
  for (int second = 0; second < 10; ++second, now_ += 1000)
    for (int i = 0; i < 100; ++i) standby_.came(hosts_, "liar" + std::to_string(i), now_);
  EXPECT_EQ(standby_.count(hosts_, now_).cut_off, 0u);
  EXPECT_FALSE(moves());
}

// Each side is reached by some: the role goes to the larger part, and stays there.
TEST_F(Story, TheRoleDoesNotGoRound) {
  pass(10000, 2, 3);
  ASSERT_TRUE(moves());
  EXPECT_FALSE(
      Reach::better_there(standby_.count(hosts_, now_), primary_.count(hosts_, now_).cut_off));
}

}  // namespace
}  // namespace xce::service
