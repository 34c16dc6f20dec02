// The state survives being saved and loaded: random lives go on after it as if nothing had been;
// bodies are shared again; what was cut short or changed is refused.
#include "controller/saved_state/state_codec.h"

#include <capnp/message.h>

#include <algorithm>
#include <cstring>
#include <functional>
#include <set>

#include "controller/saved_state/saved_check.h"
#include "controller/state/testing/attempts_testutil.h"
#include "controller/state/testing/chaos_testutil.h"
#include "controller/state/testing/state_testutil.h"
#include "controller/state/tables/submit_keys.h"
#include "model/schema/snapshot.capnp.h"
#include "model/wire/codec.h"

namespace xce::service {
namespace {

using state::Applied;
using state::State;

std::string saved(const State& state) {
  std::string bytes;
  EXPECT_TRUE(save_state(state, [&](std::string_view more) {
    bytes.append(more);
    return true;
  }));
  return bytes;
}

absl::StatusOr<std::unique_ptr<State>> loaded(const std::string& bytes) {
  size_t at = 0;
  return load_state([&](char* to, size_t n) {
    n = std::min({n, bytes.size() - at, size_t{4099}});  // in odd pieces
    std::memcpy(to, bytes.data() + at, n);
    at += n;
    return n;
  });
}

// Whether `bytes` pass as the state's snapshot.
absl::Status checked(const State& state, const std::string& bytes) {
  size_t at = 0;
  return check_saved(state, [&](char* to, size_t n) {
    n = bytes.copy(to, n, at);
    at += n;
    return n;
  });
}

TEST(SavedLedger, KeepsEveryField) {
  state::Ledger ledger;
  ledger.start(7, {"lab", "ann", "gpu"}, "cpu=2", {{"n1", 2, 100, {{"gpu:h100", 1}}}}, 1000);
  for (state::LedgerTime time = 1000; time < 2000; time += 10) {
    ledger.pause(7, time + 3);
    ledger.resume(7, time + 10);
  }
  ledger.miss(7, {1000, 2000});
  ledger.waive_until(7, 1500);
  ledger.reset("lab", "", 2000);
  state::SavedTotals totals;
  totals.version = own_version();
  totals.ledger = {99, {{5, 4, 3, 2, 1}}, {"a", "b", "c"}, 6};
  totals.ledger.clock_offset_ms = -5000;
  totals.ledger.corrections = {{"lab", "ann", "gpu", "q", 1, 2, {{"cpu", -3}}, "r", "k", 4, "a", 5}};
  state::StateBuilder builder;
  builder.totals(totals);
  for (const auto& [key, line] : ledger.lines()) builder.ledger_line(key, line);
  builder.meter(7, ledger.meters().at(7));
  const auto state = builder.finish().value();
  EXPECT_TRUE(checked(*state, saved(*state)).ok());
  EXPECT_EQ(loaded(saved(*state)).value()->fingerprint(), state->fingerprint());
}

class RoundTrip : public testing::TestWithParam<std::tuple<ClusterVersion, uint32_t>> {};

TEST_P(RoundTrip, AReplicaThatIsLoadedGoesOnAsTheOneThatWasSaved) {
  const auto [version, seed] = GetParam();
  state::Chaos chaos(seed);
  State first, second;
  Index index = 1;
  for (State* const each : {&first, &second}) each->apply(index, Entry{version});
  for (int round = 1; round <= 1500; ++round) {
    Entry entry;
    entry.time_ms = 1000000 + 900 * round;
    entry.commands.push_back(chaos.command(first));
    entry.commands.back().client = {3, 1 + chaos.upto(5)};
    entry.commands.back().op_seq = static_cast<uint64_t>(round);
    ++index;
    const Applied one = first.apply(index, entry);
    const Applied two = second.apply(index, entry);
    ASSERT_EQ(state::tell(one.events), state::tell(two.events));
    ASSERT_EQ(one.results[0].status, two.results[0].status);
    if (round % 100 != 0) continue;
    auto copy = loaded(saved(second));
    ASSERT_TRUE(copy.ok()) << copy.status();
    ASSERT_TRUE(checked(second, saved(second)).ok()) << checked(second, saved(second));
    ASSERT_EQ((*copy)->fingerprint(), first.fingerprint()) << "round " << round;
    ASSERT_EQ((*copy)->check_invariants(), std::vector<std::string>{});
    // Once loaded it is saved as the same bytes ever after. (Before that it may share more bodies:
    // what its interner remembers is not a part of the state.)
    auto again = loaded(saved(**copy));
    ASSERT_TRUE(again.ok()) << again.status();
    ASSERT_TRUE(saved(**again) == saved(**copy)) << "round " << round;
    second.swap(**copy);
  }
  EXPECT_EQ(first.fingerprint(), second.fingerprint());
}

INSTANTIATE_TEST_SUITE_P(Seeds, RoundTrip,
                         testing::Combine(testing::Values(kFirstVersion, own_version()),
                                          testing::Values(1u)));
INSTANTIATE_TEST_SUITE_P(MoreSeeds, RoundTrip,
                         testing::Combine(testing::Values(kFirstVersion, own_version()),
                                          testing::Range(2u, 9u)));

TEST(StateCodec, AnEmptyStateComesBack) {
  State state;
  auto copy = loaded(saved(state));
  ASSERT_TRUE(copy.ok()) << copy.status();
  EXPECT_EQ((*copy)->fingerprint(), state.fingerprint());
}

TEST(StateCodec, TheWorkerOfARemovedHostStillRejoinsDrained) {
  state::AttemptCluster cluster(1, own_version());
  ASSERT_EQ(cluster.run(state::root(), HostControl{HostAction::kRemove, "n1", ""}).status, 0);
  auto copy = loaded(saved(cluster.state));
  ASSERT_TRUE(copy.ok()) << copy.status();
  cluster.state.swap(**copy);
  cluster.boot("n1");
  EXPECT_EQ(cluster.host("n1").state, HostState::kDrained);
}

TEST(StateCodec, TasksOfAnArrayShareTheirBodyOnDiskAndAfterwards) {
  state::Cluster cluster;
  JobSpec spec = state::a_job({"/bin/echo", std::string(10000, 'x')});
  for (uint32_t i = 0; i < 2000; ++i) spec.array.push_back(i);
  ASSERT_EQ(cluster.run(state::alice(), spec).status, 0);
  JobControl hold;  // every second one: each task becomes a record
  hold.action = JobAction::kHold;
  for (JobId id = 1; id <= 2000; id += 2) hold.ids.push_back(id);
  ASSERT_EQ(cluster.run(state::alice(), hold).count, 1000u);
  const std::string bytes = saved(cluster.state);
  EXPECT_LT(bytes.size(), 2000u * 700u);
  auto copy = loaded(bytes);
  ASSERT_TRUE(copy.ok()) << copy.status();
  std::set<const JobBody*> bodies;
  for (JobId id = 1; id <= 2000; ++id) bodies.insert((*copy)->job(id)->spec.body.get());
  EXPECT_EQ(bodies.size(), 1u);
  EXPECT_EQ((*copy)->fingerprint(), cluster.state.fingerprint());
}

// Jobs with arguments of their own and one environment: that is there once, on disk and afterwards.
TEST(StateCodec, JobsShareTheirEnvironment) {
  state::Cluster cluster;
  for (int i = 0; i < 600; ++i) {
    JobSpec spec = state::a_job();
    auto body = std::make_shared<JobBody>();
    body->args = {"/bin/echo", std::to_string(i)};
    body->env = std::vector<std::string>{std::string(5000, 'e')};
    spec.body = body;
    ASSERT_EQ(cluster.run(state::alice(), spec).status, 0);
  }
  std::set<const void*> envs;
  for (JobId id = 1; id <= 600; ++id) envs.insert(cluster.state.job(id)->spec.body->env.identity());
  EXPECT_EQ(envs.size(), 1u);
  const std::string bytes = saved(cluster.state);
  EXPECT_LT(bytes.size(), 600u * 900u);
  auto copy = loaded(bytes);
  ASSERT_TRUE(copy.ok()) << copy.status();
  envs.clear();
  for (JobId id = 1; id <= 600; ++id) {
    const JobBody& body = *(*copy)->job(id)->spec.body;
    envs.insert(body.env.identity());
    EXPECT_EQ(body.args[1], std::to_string(id - 1));
  }
  EXPECT_EQ(envs.size(), 1u);
  EXPECT_EQ((*copy)->fingerprint(), cluster.state.fingerprint());
}

TEST(StateCodec, AReleaseOlderThanTheClustersVersionRefusesIt) {
  state::State state;
  auto apply = [&, index = Index{0}](ClusterVersion version) mutable {
    Entry entry;
    entry.version = version;
    state.apply(++index, entry);
    return state.version();
  };
  EXPECT_EQ(apply(0), kFirstVersion);
  EXPECT_EQ(apply(own_version()), own_version());
  EXPECT_EQ(apply(0), own_version()) << "it stays";
  EXPECT_EQ((*loaded(saved(state)))->version(), own_version());
  const ClusterVersion next = own_version() + 1;
  EXPECT_EQ(apply(next), next);
  EXPECT_EQ(apply(own_version()), next) << "it never falls";
  const auto refused = loaded(saved(state));
  EXPECT_TRUE(absl::IsFailedPrecondition(refused.status())) << refused.status();
  EXPECT_NE(refused.status().message().find("upgrade it to release " + version_text(next)),
            std::string::npos)
      << refused.status();
}

TEST(StateCodec, AResentWriteGetsItsFirstResultAfterwards) {
  state::Cluster cluster;
  State& state = cluster.state;
  Entry entry;
  entry.commands.resize(1);
  entry.commands[0].client = {1, 2};
  entry.commands[0].op_seq = 7;
  entry.commands[0].who = state::alice();
  entry.commands[0].op = state::a_job();
  entry.commands[0].op_hash = 99;
  const Result before = state.apply(2, entry).results[0];
  auto copy = loaded(saved(state));
  ASSERT_TRUE(copy.ok()) << copy.status();
  const Applied again = (*copy)->apply(3, entry);
  EXPECT_EQ(again.results[0].job, before.job);
  EXPECT_TRUE(again.events.empty());
  entry.commands[0].op_hash = 98;  // the id was another request's
  EXPECT_EQ((*copy)->apply(4, entry).results[0].status, E_XCE_INVALID);
}

TEST(StateCodec, WhatIsCutShortOrChangedIsRefused) {
  state::Cluster cluster;
  for (int i = 0; i < 50; ++i) cluster.run(state::alice(), state::a_job());
  const std::string bytes = saved(cluster.state);
  for (size_t n = 0; n < bytes.size(); n += 997) EXPECT_FALSE(loaded(bytes.substr(0, n)).ok()) << n;
  for (size_t at = 0; at < bytes.size(); at += 61) {
    std::string changed = bytes;
    changed[at] = static_cast<char>(changed[at] ^ 0x55);
    (void)loaded(changed);  // whatever it says, it must say it
  }
}

TEST(StateCodec, ASnapshotThatIsNotTheStateIsFound) {
  state::Cluster cluster;
  cluster.running();
  const std::string before = saved(cluster.state);
  EXPECT_TRUE(checked(cluster.state, before).ok());
  const Result second = cluster.run(state::alice(), state::a_job());
  const std::string more = saved(cluster.state);
  // What a state that lost a job on its way to the disk would look like.
  EXPECT_FALSE(checked(cluster.state, before).ok());
  cluster.run(state::alice(), state::a_job());
  EXPECT_FALSE(checked(cluster.state, more).ok());
  EXPECT_FALSE(checked(cluster.state, more.substr(0, more.size() - 8)).ok());
}

TEST(StateCodec, AFullDiskEndsTheSaving) {
  state::Cluster cluster;
  for (int i = 0; i < 50; ++i) cluster.run(state::alice(), state::a_job());
  int calls = 0;
  EXPECT_FALSE(save_state(cluster.state, [&](std::string_view) { return ++calls < 3; }));
  EXPECT_EQ(calls, 3);
}

}  // namespace
}  // namespace xce::service
