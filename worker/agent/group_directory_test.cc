#include "worker/agent/group_directory.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <set>

namespace xce::worker {
namespace {

class GroupDirectoryTest : public testing::Test {
 protected:
  std::set<uint32_t> local = {100, 101}, remote = {5000, 5001};
  GroupDirectory directory{
      {[this] { return local; },
       [this](uint32_t gid) { return local.count(gid) + remote.count(gid) != 0; }}};
};

TEST_F(GroupDirectoryTest, AnOutageIsNoticedForEveryUserUntilItEnds) {
  ASSERT_TRUE(directory.has_answered(100, {100, 5000}));
  remote.clear();
  EXPECT_FALSE(directory.has_answered(100, {100}));
  EXPECT_FALSE(directory.has_answered(5001, {5001, 101}));
  remote = {5000, 5001};
  EXPECT_TRUE(directory.has_answered(100, {100})) << "the user has left the group";
}

TEST_F(GroupDirectoryTest, ADeletedGroupIsNoOutage) {
  ASSERT_TRUE(directory.has_answered(100, {100, 101, 5000, 5001}));
  local.erase(101);
  remote.erase(5001);
  EXPECT_TRUE(directory.has_answered(100, {100}));
}

TEST_F(GroupDirectoryTest, AHostWithOnlyLocalGroupsHasNoOutage) {
  remote.clear();
  ASSERT_TRUE(directory.has_answered(7, {7, 101}));
  local.clear();
  EXPECT_TRUE(directory.has_answered(7, {7}));
}

TEST(GroupDirectorySources, ReadThisHostsGroups) {
  const GroupDirectory::Sources sources = GroupDirectory::system_sources();
  EXPECT_EQ(sources.local_groups().count(0), 1U);
  EXPECT_TRUE(sources.exists(0));
  EXPECT_FALSE(sources.exists(4'000'000'123));
}

}  // namespace
}  // namespace xce::worker
