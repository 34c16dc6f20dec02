#include "scheduler/pipeline/scheduler_session.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "scheduler/pipeline/fake_port_testutil.h"
#include "scheduler/pipeline/publisher.h"

namespace xce::sched {
namespace {

class SchedulerSessionTest : public testing::Test {
 protected:
  SchedulerSessionTest() { port_.answer = {1, 4, true}; }
  void hear(uint64_t epoch, const std::string& name) {
    session_.event(2, Event(SchedulerChanged{epoch, name}));
  }

  FakePort port_;
  SharedView shared_;
  SchedulerSession session_{&port_,
                            &shared_,
                            SessionOptions{60'000, 100, 0},
                            [] { return 0; },
                            {[](Index, Event) {}, [] {}},
                            [](xce_log_level_t, const std::string&) {}};
};

TEST_F(SchedulerSessionTest, DecidesOnlyWithTheStateOfItsJoin) {
  port_.during_join = [&] { EXPECT_FALSE(session_.deciding_epoch().has_value()); };
  EXPECT_EQ(session_.sync(), 0);
  EXPECT_EQ(session_.deciding_epoch(), 4u);
  session_.rejoin();
  EXPECT_FALSE(session_.deciding_epoch().has_value());
  EXPECT_EQ(session_.sync(), 0);
  EXPECT_EQ(session_.deciding_epoch(), 4u);
  EXPECT_EQ(port_.states_taken(), 2);
}

// One that was stopped for a while hears first that nobody is active, which was said of itself,
// then who took over: it stands by, and does not fight for the place.
TEST_F(SchedulerSessionTest, WhatWasSaidOfItselfMakesNobodyJoinAgain) {
  session_.sync();
  hear(4, "");
  session_.sync();
  EXPECT_EQ(port_.joins(), 1);
  EXPECT_TRUE(session_.active());
  hear(5, "other");
  EXPECT_FALSE(session_.active());
  EXPECT_TRUE(session_.standing_by());
  hear(4, "");  // old news
  session_.sync();
  EXPECT_EQ(port_.joins(), 1);
  hear(5, "");
  port_.answer = {3, 6, true};
  session_.sync();
  EXPECT_EQ(port_.joins(), 2);
  EXPECT_TRUE(session_.active());
}

// As above, but it was stopped before it had read the answer to its join.
TEST_F(SchedulerSessionTest, APlaceThatIsTakenAgainIsNotJoinedFor) {
  port_.during_join = [&] {
    hear(4, "");
    hear(5, "other");
  };
  session_.sync();
  EXPECT_EQ(port_.joins(), 1);
  EXPECT_FALSE(session_.active());
  // A join for another reason stays wanted.
  session_.rejoin();
  hear(6, "third");
  session_.sync();
  EXPECT_EQ(port_.joins(), 2);
}

TEST_F(SchedulerSessionTest, AJoinForAnotherReasonOutlivesAVacancy) {
  session_.sync();
  hear(5, "other");
  session_.rejoin();
  hear(5, "");
  hear(6, "third");
  session_.sync();
  EXPECT_EQ(port_.joins(), 2);
  // One that has failed is still wanted, too.
  port_.fail_joins(1);
  session_.rejoin();
  session_.sync();
  hear(6, "");
  hear(7, "fourth");
  session_.sync();
  EXPECT_EQ(port_.joins(), 4);
}

// A gap between the last page of the state and the word that all is known.
TEST_F(SchedulerSessionTest, AGapRightAfterTheStateWasTakenCounts) {
  Index revision = 0;
  ASSERT_EQ(session_.join(&revision), 0);
  ASSERT_EQ(session_.take_state(revision), 0);
  session_.event(2, Gap{2});
  session_.in_step(revision);
  EXPECT_FALSE(session_.deciding_epoch().has_value());
  ASSERT_EQ(session_.take_state(2), 0);
  session_.in_step(2);
  EXPECT_EQ(session_.deciding_epoch(), 4u);
}

// Job 1 runs when asked for, ends unseen, and the state is taken anew before the answer comes.
TEST_F(SchedulerSessionTest, AnAnswerFromBeforeTheStateWasTakenIsAskedForAgain) {
  port_.add_host("h1", 4);
  ASSERT_EQ(session_.sync(), 0);
  Job job;
  job.id = job.attempt = 1;
  job.state = JobState::kRunning;
  job.allocs = {{"h1", 4, 0, {}}};
  port_.put_silently(job);
  port_.submit(2, 1, {{DependencyKind::kAfterOk, 1}});
  shared_.call([&] { shared_.view.put_job(port_.get(2)); });
  port_.before_answer = [&] {
    job.state = JobState::kCompleted;
    port_.put_silently(job);
    port_.reconnect(false);
    EXPECT_EQ(session_.sync(), 0);
  };
  Fifo<Decision> decisions(1, [] {});
  PublisherOptions options;
  options.idle_ms = 1;
  std::unique_ptr<Publisher> publisher;
  const auto answered = [&] { publisher->stop(); };
  publisher = std::make_unique<Publisher>(
      &port_, &session_, &shared_, &decisions, options, [] { return 0; }, answered,
      [](xce_log_level_t, const std::string&) {});
  publisher->run();
  EXPECT_EQ(port_.states_taken(), 2);
  EXPECT_EQ(shared_.view.find(1), nullptr);
  EXPECT_EQ(shared_.view.hosts().hosts().at("h1").free.cpus, 4u);
  EXPECT_FALSE(shared_.view.has_blocked());
}

// Drives a session through a reflector that is attached to the port, on the test's thread.
class ResumeTest : public testing::Test {
 protected:
  ResumeTest() {
    port_.keep_events();
    port_.attach(&reflector_);
    EXPECT_EQ(reflector_.sync(), 0);
    port_.submit(1);
  }
  void note(Index, const Event& event) {
    if (const auto* job = std::get_if<Job>(&event)) received_.push_back(job->id);
  }
  void fail_over_and_miss_job(JobId id) {
    port_.reconnect();
    port_.submit(id);
  }

  FakePort port_;
  SharedView shared_;
  std::vector<JobId> received_;
  SchedulerSession session_{&port_,
                            &shared_,
                            SessionOptions{60'000, 100, 0},
                            [] { return 0; },
                            {[this](Index revision, Event event) { note(revision, event); }, [] {}},
                            [](xce_log_level_t, const std::string&) {}};
  client::Reflector reflector_{&port_, &session_, 60'000};
};

TEST_F(ResumeTest, ReceivesEachEventOnceAndInOrder) {
  fail_over_and_miss_job(2);
  port_.after_join = [&] { port_.submit(3); };
  ASSERT_EQ(reflector_.sync(), 0);
  port_.submit(4);
  EXPECT_THAT(received_, testing::ElementsAre(1, 2, 3, 4));
  EXPECT_EQ(session_.deciding_epoch(), 7u);
  EXPECT_EQ(port_.states_taken(), 1);
}

TEST_F(ResumeTest, ResumesAfterTheGapOfAPrimaryThatStepsDown) {
  port_.lose_connection();
  port_.submit(2);
  port_.push(Gap{});
  fail_over_and_miss_job(3);
  ASSERT_EQ(reflector_.sync(), 0);
  EXPECT_THAT(received_, testing::ElementsAre(1, 2, 3));
  EXPECT_EQ(port_.states_taken(), 1);
}

TEST_F(ResumeTest, ReloadsOnceWhenThePrimaryLacksEvents) {
  fail_over_and_miss_job(2);
  port_.forget_events();
  ASSERT_EQ(reflector_.sync(), 0);
  EXPECT_NE(shared_.view.find(2), nullptr);
  EXPECT_EQ(session_.deciding_epoch(), 7u);
  EXPECT_EQ(port_.states_taken(), 2);
  fail_over_and_miss_job(3);
  ASSERT_EQ(reflector_.sync(), 0);
  EXPECT_THAT(received_, testing::ElementsAre(1, 3));
  EXPECT_EQ(port_.states_taken(), 2);
}

TEST_F(ResumeTest, ReloadsFromAnotherCluster) {
  fail_over_and_miss_job(2);
  port_.cluster_id = 2;
  ASSERT_EQ(reflector_.sync(), 0);
  EXPECT_EQ(port_.states_taken(), 2);
}

TEST_F(ResumeTest, ReloadsWhenThePrimaryIsBehindTheScheduler) {
  reflector_.push(1000, Event(HostRemoved{"h1"}));
  fail_over_and_miss_job(2);
  ASSERT_EQ(reflector_.sync(), 0);
  EXPECT_EQ(port_.states_taken(), 2);
}

TEST_F(ResumeTest, RepeatsAFailedSubscription) {
  fail_over_and_miss_job(2);
  port_.fail_subscriptions(1);
  ASSERT_LT(reflector_.sync(), 0);
  EXPECT_FALSE(session_.deciding_epoch().has_value());
  ASSERT_EQ(reflector_.sync(), 0);
  EXPECT_THAT(received_, testing::ElementsAre(1, 2));
  EXPECT_EQ(port_.states_taken(), 1);
}

TEST_F(ResumeTest, ANoticeOfAVacancyDoesNotAdvanceThePosition) {
  port_.lose_connection();
  port_.submit(2);
  reflector_.push(port_.get(2).modify_index, Event(SchedulerChanged{7, ""}));
  port_.reconnect();
  ASSERT_EQ(reflector_.sync(), 0);
  EXPECT_THAT(received_, testing::ElementsAre(1, 2));
}

}  // namespace
}  // namespace xce::sched
