#include "model/types/host_names.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace xce {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

HostNames names(const char* text) { return HostNames::parse(text).value(); }

TEST(HostNames, AreFoundByNameAndNumber) {
  const HostNames some = names("n[1-3,7],m5,r[01-12]s[1-2]-ib");
  for (const char* host : {"n1", "n3", "n7", "m5", "r01s2-ib", "r12s1-ib"})
    EXPECT_TRUE(some.contains(host)) << host;
  for (const char* host : {"n4", "n01", "n", "n1x", "m", "r1s1-ib", "r13s1-ib", "r01s3-ib", ""})
    EXPECT_FALSE(some.contains(host)) << host;
  EXPECT_TRUE(names("n[1-20]0").contains("n200"));
  EXPECT_FALSE(names("").contains(""));
  EXPECT_TRUE(names("").empty());
}

TEST(HostNames, AHugeRangeCostsNothing) {
  const HostNames all = names("n[0-999999999999999999][0-999999999999999999]");
  EXPECT_TRUE(all.contains("n123456789123456789"));
  EXPECT_THAT(all.expand(3), ElementsAre("n00", "n01", "n02"));
}

TEST(HostNames, ExpandInTheirOrderEachOnce) {
  EXPECT_THAT(names("n[3,1-2],m5,n2").expand(100), ElementsAre("n3", "n1", "n2", "m5"));
  EXPECT_THAT(names("n[09-11]").expand(100), ElementsAre("n09", "n10", "n11"));
  EXPECT_THAT(names("n[1-9]").expand(0), IsEmpty());
}

TEST(HostNames, WhatIsWrongIsTold) {
  for (const char* text : {"n[1-3", "n1]", "n[a]", "n[3-1]", "n[]", "n1,,n2", "n1,", ",", "n 1",
                           "n[1][2][3][4][5]", "n[1-2-3]", "n[1234567890123456789]"})
    EXPECT_FALSE(HostNames::parse(text).ok()) << text;
}

TEST(Fold, GivesTheSameNamesInTheSameOrder) {
  using Hosts = std::vector<std::string>;
  EXPECT_EQ(fold(Hosts{"n1", "n2", "n3", "n7"}), "n[1-3,7]");
  EXPECT_EQ(fold(Hosts{"n1"}), "n1");
  EXPECT_EQ(fold(Hosts{"n3", "n1", "n2", "m5", "login"}), "n[3,1-2],m5,login");
  EXPECT_EQ(fold(Hosts{"n08", "n09", "n10"}), "n[08-10]");
  EXPECT_EQ(fold(Hosts{"n9", "n10", "n11"}), "n[9-11]");
  EXPECT_EQ(fold(Hosts{"10", "11"}), "[10-11]");
  EXPECT_EQ(fold(Hosts{}), "");
  const Hosts hosts = {"a", "a1", "a01", "a02", "a3", "a4", "b", "b4"};
  EXPECT_EQ(names(fold(hosts).c_str()).expand(100), hosts);
}

TEST(Fold, Counts) {
  using Counts = std::vector<uint32_t>;
  EXPECT_EQ(fold(Counts{2, 2, 2, 1}), "2(x3),1");
  EXPECT_EQ(fold(Counts{16}), "16");
  EXPECT_EQ(fold(Counts{1, 2, 1}), "1,2,1");
}

}  // namespace
}  // namespace xce
