// Exactly once: each write of a client has its effect once, however often and in whatever order it
// arrives.
#include "controller/state/tables/sessions.h"

#include "controller/state/compat/release_0_1.h"
#include "controller/state/testing/state_testutil.h"
#include "controller/state/tables/limit_table.h"

namespace xce::state {
namespace {

Command write(uint64_t client, uint64_t seq, uint64_t lowest = 0, Index session_start_index = 0) {
  Command command;
  command.client = {1, client};
  command.op_seq = seq;
  command.lowest_unanswered = lowest;
  command.session_start_index = session_start_index;
  command.who = alice();
  command.op = a_job();
  return command;
}

std::string send(Cluster& c, const Command& command) {
  const Result& result = c.apply({command}).results[0];
  return words(result.status) + (result.job ? " " + std::to_string(result.job) : "");
}

TEST(ExactlyOnce, AReplayGetsTheFirstAnswerAndChangesNothing) {
  Cluster c;
  EXPECT_EQ(send(c, write(1, 1)), "ok 1");
  EXPECT_EQ(send(c, write(1, 1)), "ok 1");
  EXPECT_EQ(c.applied.events.size(), 0u);
  EXPECT_EQ(send(c, write(2, 1)), "ok 2");  // another client
  Command bad = write(1, 2);
  bad.op = JobControl{{7}, JobAction::kKill};
  EXPECT_EQ(send(c, bad), "NOENT");
  for (int i = 0; i < 5; ++i) c.run(alice(), a_job());
  EXPECT_EQ(send(c, bad), "NOENT");  // job 7 exists by now; the answer stays
  EXPECT_EQ(c.job(7).state, JobState::kPending);
}

TEST(ExactlyOnce, WhatWasSkippedIsNotDoneWhenItIsRepeated) {
  Cluster c;
  State& state = c.state;
  Entry entry;
  entry.commands.push_back(write(1, 1));
  const Applied skipped = state.apply(c.index + 1, entry, true);
  EXPECT_EQ(words(skipped.results[0].status), "INVALID");
  EXPECT_EQ(state.next_job(), 1u);
  const Applied again = state.apply(c.index + 2, entry);
  EXPECT_NE(again.results[0].message.text().find("skipped"), std::string::npos);
  EXPECT_EQ(state.next_job(), 1u);
  EXPECT_EQ(state.applied(), c.index + 2);
}

TEST(ExactlyOnce, AnOperationIdStandsForOneRequest) {
  Cluster c;
  Command first = write(1, 1);
  first.op_hash = 11;
  EXPECT_EQ(send(c, first), "ok 1");
  EXPECT_EQ(send(c, first), "ok 1");
  Command other = first;
  other.op = JobControl{{1}, JobAction::kKill};
  other.op_hash = 12;
  EXPECT_EQ(send(c, other), "INVALID");
  EXPECT_EQ(c.job(1).state, JobState::kPending);
  EXPECT_EQ(send(c, first), "ok 1");  // as good as before
}

TEST(ExactlyOnce, ManyInFlightMayArriveInAnyOrder) {
  Cluster c;
  EXPECT_EQ(send(c, write(1, 3, 1)), "ok 1");
  EXPECT_EQ(send(c, write(1, 1, 1)), "ok 2");
  EXPECT_EQ(send(c, write(1, 2, 1)), "ok 3");
  EXPECT_EQ(send(c, write(1, 1, 1)), "ok 2");
  EXPECT_EQ(send(c, write(1, 3, 1)), "ok 1");
  // Also within one entry.
  c.apply({write(1, 5, 1), write(1, 4, 1), write(1, 5, 1)});
  EXPECT_EQ(c.applied.results[0].job, 4u);
  EXPECT_EQ(c.applied.results[2].job, 4u);
  EXPECT_EQ(c.state.stats().pending, 5u);
}

TEST(ExactlyOnce, WhatWasAnsweredIsForgottenButNotDoneAgain) {
  Cluster c;
  EXPECT_EQ(send(c, write(1, 1, 1)), "ok 1");
  EXPECT_EQ(send(c, write(1, 2, 2)), "ok 2");  // the answer to 1 has arrived
  EXPECT_EQ(send(c, write(1, 1, 1)), "UNKNOWN");
  EXPECT_EQ(c.state.stats().pending, 2u);
}

TEST(ExactlyOnce, TheWindowHolds1024) {
  Cluster c;
  for (uint64_t seq = 1; seq <= kWindow; ++seq) send(c, write(1, seq, 1));
  EXPECT_EQ(send(c, write(1, 1, 1)), "ok 1");
  EXPECT_EQ(send(c, write(1, kWindow + 1, 1)), "ok 1025");
  EXPECT_EQ(send(c, write(1, 1, 1)), "UNKNOWN");
  EXPECT_EQ(send(c, write(1, 2, 1)), "ok 2");
}

TEST(ExactlyOnce, WritesWithoutASequenceAreNotRemembered) {
  Cluster c;
  EXPECT_EQ(send(c, write(1, 0)), "ok 1");
  EXPECT_EQ(send(c, write(1, 0)), "ok 2");
  EXPECT_EQ(c.state.stats().sessions, 0u);
}

TEST(ExactlyOnce, AfterAnHourOfSilenceNobodyCanTell) {
  Cluster c;
  c.apply({});
  c.apply({});
  EXPECT_EQ(send(c, write(1, 1, 1, /*session_start_index=*/2)), "ok 1");
  c.pass(kIdleMs - 1);
  EXPECT_EQ(c.state.stats().sessions, 1u);
  EXPECT_EQ(send(c, write(1, 1, 1, 2)), "ok 1");  // and is in use again
  EXPECT_EQ(words(c.run(root(), Tick{}).status), "PERM");
  c.pass(kIdleMs);
  EXPECT_EQ(c.state.stats().sessions, 0u);
  EXPECT_EQ(send(c, write(1, 1, 1, 2)), "UNKNOWN");
  EXPECT_EQ(send(c, write(2, 1, 1, 1)), "UNKNOWN");  // may have been evicted too
  EXPECT_EQ(send(c, write(3, 1, 1, 3)), "ok 2");     // certainly not
  EXPECT_EQ(c.state.stats().pending, 2u);
}

TEST(ExactlyOnce, AStartIndexInTheFutureDoesNotLiftTheFloor) {
  Cluster c;
  EXPECT_EQ(send(c, write(1, 1, 1, ~uint64_t{0})), "ok 1");
  c.pass(kIdleMs);
  EXPECT_EQ(send(c, write(2, 1, 1, c.index)), "ok 2");
}

// A primary whose clock is 30 days ahead leads for a moment.
TEST(ExactlyOnce, AWrongClockMakesNobodyForgotten) {
  constexpr int64_t kMonthMs = int64_t{30} * 86'400'000;
  Cluster c;
  send(c, write(1, 1));
  c.time_ms += kMonthMs;
  c.run(controller(), Tick{});
  EXPECT_EQ(c.state.stats().sessions, 1u);
  c.time_ms -= kMonthMs;
  c.run(controller(), Tick{});
  EXPECT_EQ(send(c, write(1, 1)), "ok 1");
  c.pass(kIdleMs);
  EXPECT_EQ(c.state.stats().sessions, 0u);
}

// Of whom the k-th write of a new client is, and what became of it.
struct Writers {
  Sessions sessions;
  Index index = 1000;
  size_t most_of_one = 0, most = 0;

  int write(const std::string& user, uint64_t client, Index session_start_index,
            const std::string& message = "") {
    Command command;
    command.who = a_user(user, 1000);
    command.client = {2, client};
    command.session_start_index = session_start_index;
    command.op_seq = 1;
    const auto now_ms = static_cast<int64_t>(++index);
    if (const auto known = sessions.admit(command, index, now_ms))
      return known->status == 0 ? -1 : known->status;
    Result result;
    result.message = message;
    sessions.record(command, result, most_of_one, most);
    return 0;
  }
};
constexpr int kKnown = -1;  // it was done before, and is not done again

TEST(Sharing, AHundredThousandWritesOfOneUserLeaveAnothersRepetitionDoneOnce) {
  Writers w;
  w.most_of_one = kFirstLimits.sessions;
  w.most = kFirstLimitsOfAll.sessions;
  EXPECT_EQ(w.write("ann", 1, 500), 0);
  for (uint64_t i = 0; i < 100'000; ++i) ASSERT_EQ(w.write("bob", 100 + i, w.index), 0);
  EXPECT_EQ(w.sessions.places_of("bob"), kFirstLimits.sessions);
  EXPECT_EQ(w.write("ann", 1, w.index), kKnown);
}

TEST(Sharing, WhenThereIsNoPlaceLeftTheOneWithTheMostLosesHisOldest) {
  Writers w;
  w.most = 10;
  EXPECT_EQ(w.write("ann", 1, 1000), 0);  // idle for longest of all
  for (uint64_t i = 0; i < 3; ++i) w.write("bob", 10 + i, 1000);
  for (uint64_t i = 0; i < 20; ++i) EXPECT_EQ(w.write("eve", 100 + i, w.index), 0);
  EXPECT_EQ(w.sessions.places(), 10u);
  EXPECT_EQ(w.write("ann", 1, 1000), kKnown);
  EXPECT_EQ(w.write("bob", 10, 1000), kKnown);
  EXPECT_EQ(w.write("eve", 119, w.index), kKnown);
  EXPECT_EQ(w.write("eve", 101, 1003), E_XCE_OUTCOME_UNKNOWN) << "her own were forgotten";
}

TEST(Sharing, NobodysEvictionsMakeAnothersFirstWriteUnknown) {
  Writers w;
  w.most_of_one = 2;
  const Index before = w.index;
  for (uint64_t i = 0; i < 5; ++i) EXPECT_EQ(w.write("eve", 100 + i, w.index), 0);
  EXPECT_EQ(w.write("eve", 200, before), E_XCE_OUTCOME_UNKNOWN);
  EXPECT_EQ(w.write("ann", 1, before), 0);
  // An hour later all of it is forgotten, and nobody can tell who wrote before.
  w.sessions.expire(static_cast<int64_t>(w.index) + kIdleMs);
  EXPECT_EQ(w.sessions.size(), 0u);
  EXPECT_EQ(w.sessions.owners().size(), 0u);
  EXPECT_EQ(w.write("ann", 1, before), E_XCE_OUTCOME_UNKNOWN);
}

TEST(Sharing, LongAnswersTakeMorePlaces) {
  Writers w;
  w.most_of_one = 10;
  for (uint64_t i = 0; i < 10; ++i) w.write("eve", 100 + i, w.index, std::string(3000, 'x'));
  EXPECT_LE(w.sessions.size(), 3u);
  EXPECT_LE(w.sessions.places(), 10u);
  EXPECT_EQ(w.write("eve", 109, w.index), kKnown);
}

TEST(Sharing, AClientThatIsItsUsersOnlyOneForgetsItsOwnFirstAnswers) {
  Sessions sessions;
  Command command = write(1, 1);
  Result result;
  result.message = std::string(500, 'x');
  for (command.op_seq = 1; command.op_seq <= 100; ++command.op_seq) {
    ASSERT_FALSE(sessions.admit(command, 1000, 1));
    sessions.record(command, result, /*most_of_owner=*/10, 0);
  }
  EXPECT_EQ(sessions.size(), 1u);
  EXPECT_LE(sessions.places(), 10u);
  command.op_seq = 100;
  EXPECT_EQ(sessions.admit(command, 1000, 1)->status, 0);
  command.op_seq = 1;
  EXPECT_EQ(sessions.admit(command, 1000, 1)->status, E_XCE_OUTCOME_UNKNOWN);
}

TEST(ApplyDeathTest, AnIndexIsAppliedOnce) {
  Cluster c;
  c.apply({});
  EXPECT_DEATH(c.state.apply(1, Entry{}), "");
}

TEST(SessionsOfRelease01, AreNotEvictedByOneUsersLimit) {
  Sessions sessions;
  for (uint64_t client = 1; client <= 5; ++client)
    sessions.restore({1, client}, kSessionOwner01, 0, {});
  const Command command = write(5, 1);
  ASSERT_FALSE(sessions.admit(command, 1, 1).has_value());
  sessions.record(command, {}, /*most_of_owner=*/2, /*most=*/100);
  EXPECT_EQ(sessions.size(), 5U);
}

}  // namespace
}  // namespace xce::state
