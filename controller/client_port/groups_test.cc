#include "controller/client_port/groups.h"

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <future>
#include <memory>
#include <thread>

namespace xce::service {
namespace {

std::optional<Groups> wait_for(GroupFinder* finder, const std::string& user, uint64_t now_ms,
                               const std::optional<Groups>& other_than) {
  for (int i = 0; i < 1000; ++i) {
    const auto groups = finder->find(user, now_ms);
    if (groups != other_than) return groups;
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
  return other_than;
}

TEST(GroupFinder, AnswersWithTheLastThatIsKnownWhileADirectoryHangs) {
  std::promise<void> gate;
  const auto asked = std::make_shared<std::atomic<int>>(0);  // the lookup outlives the test
  const std::shared_future<void> open = gate.get_future().share();
  {
    GroupFinder finder([] {},
                       [asked, open](const std::string& user) -> std::optional<Groups> {
                         if (++*asked == 2) open.wait();
                         return Groups{user + "s", "call" + std::to_string(*asked)};
                       });
    const Groups first{"anns", "call1"};
    EXPECT_EQ(wait_for(&finder, "ann", 1, std::nullopt), first);
    EXPECT_EQ(finder.find("ann", 59'000), first);
    EXPECT_EQ(*asked, 1);
    EXPECT_EQ(finder.find("ann", 61'000), first);  // asks again, which hangs
    EXPECT_EQ(finder.find("ann", 200'000), first);
    EXPECT_EQ(finder.find("bob", 200'000), std::nullopt);
  }  // ends although the question hangs
  gate.set_value();
}

TEST(GroupFinder, AFailureForgetsNothingAndIsTriedAgain) {
  std::atomic<int> asked{0};
  GroupFinder finder([] {},
                     [&asked](const std::string&) -> std::optional<Groups> {
                       if (++asked == 2) return std::nullopt;
                       return Groups{std::to_string(asked)};
                     });
  EXPECT_EQ(wait_for(&finder, "ann", 1, std::nullopt), Groups{"1"});
  finder.find("ann", 61'000);
  while (asked < 2) std::this_thread::yield();
  EXPECT_EQ(wait_for(&finder, "ann", 64'000, Groups{"1"}), Groups{"3"});
}

TEST(GroupFinder, KnowsRoot) {
  const auto groups = look_up_groups("root");
  ASSERT_TRUE(groups.has_value());
  EXPECT_FALSE(groups->empty());
  EXPECT_EQ(look_up_groups("no-such-user-here"), Groups{});
}

}  // namespace
}  // namespace xce::service
