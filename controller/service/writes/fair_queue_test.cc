#include "controller/service/writes/fair_queue.h"

#include <gtest/gtest.h>

#include <string>

namespace xce::service {
namespace {

const Sender kAnn{true, "user ann"}, kBob{true, "user bob"}, kWorker{false, "worker h1"};

TEST(FairQueue, ServesPeopleByTurnsAndEachInOrder) {
  FairQueue<int> queue;
  for (int i = 0; i < 100; ++i) queue.add(kAnn, i);
  queue.add(kBob, 1000);
  queue.add(kBob, 1001);
  std::string order;
  for (int i = 0; i < 5; ++i) order += std::to_string(queue.take(10).second) + " ";
  EXPECT_EQ(order, "0 1000 1 1001 2 ");
  EXPECT_EQ(queue.size(), 97u);
}

TEST(FairQueue, CountsWhatThingsCostNotHowManyThereAre) {
  FairQueue<int> queue;
  for (int i = 0; i < 10; ++i) queue.add(kAnn, i);
  for (int i = 0; i < 10; ++i) queue.add(kBob, 100 + i);
  EXPECT_EQ(queue.take(1).second, 0);
  queue.charge(kAnn, 5);  // it took longer than was thought
  for (int i = 0; i < 6; ++i) EXPECT_EQ(queue.take(1).first.name, kBob.name) << i;
  EXPECT_EQ(queue.take(1).second, 1);
}

TEST(FairQueue, APauseSavesUpNothing) {
  FairQueue<int> queue;
  for (int i = 0; i < 100; ++i) queue.add(kAnn, i);
  for (int i = 0; i < 50; ++i) queue.take(10);
  for (int i = 0; i < 10; ++i) queue.add(kBob, 100 + i);
  int of_bob = 0;
  for (int i = 0; i < 10; ++i) of_bob += queue.take(10).first.name == kBob.name;
  EXPECT_NEAR(of_bob, 5, 1);
}

TEST(FairQueue, DaemonsComeFirstAndYetDoNotStarvePeople) {
  FairQueue<int> queue;
  queue.add(kAnn, 1);
  for (int i = 0; i < 100; ++i) queue.add(kWorker, 2);
  EXPECT_EQ(queue.take(1).second, 2);
  EXPECT_EQ(queue.take(1).second, 1);
}

// One item of value 0 from each.
FairQueue<int> queue_with_workers(int count) {
  FairQueue<int> queue;
  Identity who;
  who.role = Role::kWorker;
  for (int i = 0; i < count; ++i) {
    who.name = "h" + std::to_string(i);
    queue.add(sender_of(who), 0);
  }
  return queue;
}

TEST(FairQueue, AUserDoesNotWaitForAReportFromEveryHost) {
  FairQueue<int> queue = queue_with_workers(1000);
  for (int request = 0; request < 10; ++request) {
    queue.add(kAnn, 1);
    int reports = 0;
    while (queue.take(10).second == 0) ++reports;
    EXPECT_EQ(reports, request == 0 ? 0 : 8);
  }
}

TEST(FairQueue, ExpensiveRequestsOvertakeWorkersOnlyWithinTheirShare) {
  FairQueue<int> queue = queue_with_workers(1000);
  queue.add(kAnn, 1);
  queue.add(kAnn, 1);
  ASSERT_EQ(queue.take(0).second, 1);
  queue.charge(kAnn, 500);
  int reports = 0;
  for (; queue.next() == 0; ++reports) queue.charge(queue.take(0).first, 10);
  EXPECT_EQ(reports, 400);
}

TEST(FairQueue, WhoWorksForAllHasTheShareOfSeveral) {
  Identity who;
  who.role = Role::kScheduler;
  const Sender scheduler = sender_of(who);
  FairQueue<int> queue;
  for (int i = 0; i < 100; ++i) {
    queue.add(kAnn, 1);
    queue.add(scheduler, 2);
  }
  int of_scheduler = 0;
  for (int i = 0; i < 90; ++i) of_scheduler += queue.take(1).second == 2;
  EXPECT_EQ(of_scheduler, 80);
}

TEST(FairQueue, CountsTheBytesThatWaitAndForgetsIdleSenders) {
  FairQueue<int> queue;
  queue.add(kAnn, 1, 100);
  queue.add(kAnn, 2, 50);
  EXPECT_EQ(queue.bytes(kAnn), 150u);
  for (int i = 0; i < 5000; ++i) {
    queue.add({true, std::to_string(i)}, i);
    queue.take(0);
  }
  while (!queue.empty()) queue.take(0);
  EXPECT_EQ(queue.bytes(kAnn), 0u);
}

}  // namespace
}  // namespace xce::service
