// Valid but expensive requests, sent to a cluster of 10,000 hosts in racks and a pool of as many
// names. The work is counted in steps, each of which takes about a nanosecond.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/calendar/calendar.h"
#include "controller/service/testing/bench.h"
#include "controller/state/compat/rules.h"
#include "model/codes/jobs.h"
#include "model/codes/racks.h"
#include "model/codes/rights.h"
#include "model/stream/layout.h"
#include "model/types/array_spec.h"
#include "model/types/host_choice.h"
#include "model/types/packed_step.h"
#include "model/wire/codec.h"
#include "model/wire/testing/expensive_texts.h"
#include "submission/layout/binding.h"
#include "xce/errnox.h"

namespace xce::service::testing {
namespace {

using absl::StrCat;
using Outcome = Bench::Outcome;

constexpr uint64_t kLongestPause = 20'000'000;  // steps
constexpr uint32_t kHosts = 10'000, kHostsPerRack = 20;
constexpr size_t kTextBytes = 4096;

JobSpec held_job(const std::function<void(JobOptions&)>& ask, uint32_t nodes = 1) {
  JobSpec spec;
  auto body = std::make_shared<JobBody>();
  body->args = {"true"};
  spec.body = std::move(body);
  spec.hold = true;
  spec.nodes = nodes;
  JobOptions options;
  ask(options);
  spec.options = std::move(options);
  return spec;
}

Pool pool_named(const std::string& name, const std::string& hosts, uint32_t max_hosts) {
  Pool pool;
  pool.name = name;
  pool.provider = "provider";
  pool.cpus = 8;
  pool.hosts = hosts;
  pool.max_hosts = max_hosts;
  return pool;
}

std::vector<std::string> sixteen_queues() {
  std::vector<std::string> names;
  names.reserve(16);
  for (int i = 0; i < 16; ++i) names.push_back(StrCat("q", i));
  return names;
}

ConfigChange large_site() {
  ConfigChange change;
  for (const std::string& name : sixteen_queues()) {
    Queue& queue = change.put.queues.emplace_back();
    queue.name = name;
    queue.hosts = StrCat("n[", change.put.queues.size(), "-10000],p-[1-10000]");
  }
  change.put.pools = {pool_named("p", "", kHosts)};
  Topology topology;
  for (uint32_t first = 1; first <= kHosts; first += kHostsPerRack)
    topology.racks.push_back({StrCat("s", first / 1000, "/r", first),
                              StrCat("n[", first, "-", first + kHostsPerRack - 1, "]")});
  change.put.topology = std::move(topology);
  return change;
}

// Each QOS preempts the `fan` that follow it.
ConfigChange qos_chain(size_t length, size_t fan) {
  ConfigChange change;
  for (size_t i = 0; i < length; ++i) {
    Qos& qos = change.put.qos.emplace_back();
    qos.name = StrCat("q", i);
    for (size_t next = i + 1; next < std::min(length, i + 1 + fan); ++next)
      qos.preempts.push_back(StrCat("q", next));
  }
  return change;
}

// ---- a whole controller -------------------------------------------------------------------------

class LargeCluster : public ::testing::Test {
 protected:
  static void SetUpTestSuite() {
    bench = new Bench;
    for (uint32_t i = 1; i <= kHosts; ++i)
      workers.push_back(
          bench->connect(Role::kWorker, StrCat("n", i), "", 0, {"a", StrCat("f", i % 64)}));
    root = bench->connect(Role::kUser, "", "root", 0);
    ann = bench->connect(Role::kUser, "", "ann", 1001);
    const Outcome outcome = send(root, large_site());
    ASSERT_EQ(outcome.status, 0) << outcome.message;
  }
  static void TearDownTestSuite() { delete bench; }

  // Whatever the request does, the controller must keep sending heartbeats.
  static Outcome send(ConnId from, const Op& op) {
    Outcome outcome = bench->call(
        from, [&op](wire::Request::Builder request) { wire::write_op(op, request.initOp()); });
    EXPECT_EQ(outcome.complaint, "");
    EXPECT_LE(outcome.silence, kLongestPause) << outcome.message;
    return outcome;
  }
  // For a request that must not delay other requests either.
  static Outcome send_short(ConnId from, const Op& op) {
    Outcome outcome = send(from, op);
    EXPECT_LE(outcome.pause, kLongestPause) << outcome.message;
    return outcome;
  }

  // Submits the job in the ways that search the hosts the most.
  static void submit_everywhere(const std::function<void(JobOptions&)>& ask) {
    for (const bool must_fit : {false, true}) {
      for (const uint32_t nodes : {4U, kHosts}) {
        const auto more = [&](JobOptions& options) {
          options.queues = sixteen_queues();
          options.must_fit = must_fit;
          options.segment = nodes == 4 ? 2 : 0;
          options.spread_segments = nodes == 4;
          ask(options);
        };
        const int status = send_short(ann, held_job(more, nodes)).status;
        EXPECT_TRUE(status == 0 || status == E_XCE_INVALID) << status;
      }
    }
  }

  static inline Bench* bench = nullptr;
  static inline ConnId root = 0, ann = 0;
  static inline std::vector<ConnId> workers;
};

TEST(PrivateJobs, AListCostsWhatItsCallerMaySee) {
  Bench bench;
  const auto send = [&bench](ConnId from, const Op& op) {
    const auto fill = [&op](wire::Request::Builder to) { wire::write_op(op, to.initOp()); };
    ASSERT_EQ(bench.call(from, fill).message, "");
  };
  ConfigChange change;
  change.put.associations = {
      {"lab"}, {"lab", "ann", "", 0, true}, {"other"}, {"other", "bob", "", 0, true}};
  change.put.associations[0].coordinators = {"cora"};
  AccessPolicy policy;
  policy.private_data = {"jobs"};
  change.put.access = std::move(policy);
  send(bench.connect(Role::kUser, "", "root", 0), change);
  const ConnId ann = bench.connect(Role::kUser, "", "ann", 1001);
  const ConnId bob = bench.connect(Role::kUser, "", "bob", 1002);
  const ConnId cora = bench.connect(Role::kUser, "", "cora", 1003);
  const auto steps_of_list = [&bench](ConnId from) {
    const Outcome outcome =
        bench.call(from, [](wire::Request::Builder to) { to.initOp().initJobList(); });
    EXPECT_EQ(outcome.rows, 10U);
    return outcome.cost.steps;
  };
  const JobSpec job = held_job([](JobOptions&) {});
  for (int i = 0; i < 10; ++i) send(ann, job);
  const uint64_t of_ann = steps_of_list(ann), of_cora = steps_of_list(cora);
  for (int i = 0; i < 10'000; ++i) send(bob, job);
  EXPECT_LT(steps_of_list(ann), of_ann * 3 / 2);
  EXPECT_LT(steps_of_list(cora), of_cora * 3 / 2);
}

TEST_F(LargeCluster, HostListsOfAJobCostAFixedAmount) {
  for (const std::string& list : wire::expensive_host_lists(kTextBytes, "n")) {
    SCOPED_TRACE(list.substr(0, 60));
    submit_everywhere([&](JobOptions& options) { options.wanted_hosts = list; });
    submit_everywhere([&](JobOptions& options) { options.refused_hosts = list; });
  }
}

TEST_F(LargeCluster, FeatureRulesCostAFixedAmount) {
  for (const std::string& rule : wire::expensive_feature_rules(kTextBytes)) {
    SCOPED_TRACE(rule.substr(rule.size() - 60));
    ASSERT_TRUE(FeatureRule::parse(rule).ok());
    submit_everywhere(
        [&](JobOptions& options) { options.features = options.preferred_features = rule; });
  }
}

TEST_F(LargeCluster, ARepetitiveHostListNeverReachesTheLog) {
  const std::string list = wire::expensive_host_lists(456, "w").front();
  const Outcome outcome = send(ann, held_job([&](JobOptions& o) { o.wanted_hosts = list; }));
  EXPECT_EQ(outcome.status, E_XCE_INVALID);
  EXPECT_EQ(outcome.proposed, 0U);
}

TEST_F(LargeCluster, AnOrdinaryJobIsStillComparedWithEveryRack) {
  const auto in_one_rack = [](JobOptions& options) {
    options.max_racks = 1;
    options.must_fit = true;
    options.features = "a";
  };
  EXPECT_EQ(send_short(ann, held_job(in_one_rack, kHostsPerRack)).status, 0);
  EXPECT_EQ(send_short(ann, held_job(in_one_rack, kHostsPerRack + 1)).status, E_XCE_INVALID);
}

TEST_F(LargeCluster, ArraysDependenciesAndCalendarsCostAFixedAmount) {
  const JobSpec plain = held_job([](JobOptions&) {});
  JobSpec array = plain;
  for (uint32_t i = 0; i < 100'000; ++i) array.array.push_back(i * 7919 % 1'000'003);
  const JobId first = send_short(ann, array).job;
  ASSERT_NE(first, 0U);
  JobSpec dependent = plain;
  std::vector<Dependency> dependencies;
  dependencies.reserve(100'000);
  for (JobId i = 0; i < 100'000; ++i) dependencies.push_back({DependencyKind::kAfterOk, first + i});
  dependent.dependencies = std::move(dependencies);
  EXPECT_EQ(send(ann, dependent).status, 0);
  for (const std::string& calendar : wire::expensive_calendars())
    EXPECT_EQ(send_short(ann, held_job([&](JobOptions& o) { o.calendar = calendar; })).status, 0);
}

TEST_F(LargeCluster, ManyLargeJobsAreReleasedAndModifiedInPieces) {
  JobControl release;
  release.action = JobAction::kRelease;
  for (size_t i = 0; i < 100; ++i) {
    const auto large = [i](JobOptions& options) {
      options.queues = sixteen_queues();
      options.refused_hosts = StrCat("x", i, ",", wire::repeated(kTextBytes - 10, ",", "n1"));
    };
    release.ids.push_back(send(ann, held_job(large)).job);
  }
  JobControl modify = release;
  modify.action = JobAction::kModify;
  modify.modify_mask = bit_of(JobChange::features);
  modify.modify =
      held_job([](JobOptions& o) { o.features = wire::repeated(kTextBytes, "&", "a"); });
  EXPECT_EQ(send_short(ann, modify).status, 0);
  const auto held = [&release] {
    return std::count_if(release.ids.begin(), release.ids.end(),
                         [](JobId id) { return bench->state().job(id)->state == JobState::kHeld; });
  };
  int requests = 0;
  for (; held() != 0 && requests < 10; ++requests) send_short(ann, release);
  EXPECT_EQ(held(), 0);
  EXPECT_GT(requests, 1);
}

TEST_F(LargeCluster, HostListsOfTheConfigurationKeepHeartbeatsFlowing) {
  for (const std::string& list : wire::expensive_host_lists(16'000, "m")) {
    SCOPED_TRACE(list.substr(0, 60));
    ConfigChange pools, racks;
    pools.check_only = racks.check_only = true;
    pools.put.pools = {pool_named("m", list, 1)};
    racks.put.topology = Topology{{{"s/r", list}}, {}};
    send(root, pools);
    send(root, racks);
  }
}

// Doubling a configuration may only about double its cost.
TEST_F(LargeCluster, ReferencesInAConfigurationCostLinearTime) {
  const auto accounts = [](size_t count) {  // chains of the greatest depth, with guarantees
    ConfigChange change;
    for (size_t i = 0; i < count; ++i) {
      Association& account = change.put.associations.emplace_back();
      account.account = StrCat("a", i);
      account.parent = i % 30 == 0 ? "" : StrCat("a", i - 1);
      account.guaranteed_cpus = i % 30 == 29 ? 1 : 0;
    }
    return change;
  };
  const auto reservations = [](size_t count) {  // at the same time, on interleaved hosts
    ConfigChange change;
    change.put.reservations.resize(count / 10);
    for (size_t i = 0; i < 4 * count; ++i) {
      Reservation& one = change.put.reservations[i % (count / 10)];
      one.name = StrCat("r", i % (count / 10));
      one.hosts.push_back(StrCat("n", i + 1));
      one.users = {"ann"};
      one.start_ms = 1'800'000'000'000;
      one.end_ms = one.start_ms + 1000;
    }
    return change;
  };
  const std::function<ConfigChange(size_t)> generators[] = {
      [](size_t count) { return qos_chain(count, 1); },
      [](size_t count) { return qos_chain(count / 5, 100); }, accounts, reservations};
  for (const auto& generate : generators) {
    const auto steps_for = [&](size_t count) {
      ConfigChange change = generate(count);
      change.check_only = true;
      const Outcome outcome = send(root, change);
      EXPECT_EQ(outcome.status, 0) << outcome.message;
      return outcome.cost.steps;
    };
    EXPECT_LE(steps_for(2500), 3 * steps_for(1250)) << "generator " << &generate - generators;
  }
}

TEST_F(LargeCluster, AStepOnAllHostsKeepsHeartbeatsFlowing) {
  const ConnId scheduler = bench->connect(Role::kScheduler, "s1");
  JobSpec wide = held_job([](JobOptions& o) { o.wanted_hosts = "n[1-10000]"; }, kHosts);
  wide.hold = false;
  Dispatch dispatch;
  dispatch.job = send_short(ann, wide).job;
  dispatch.attempt = 1;
  for (uint32_t i = 1; i <= kHosts; ++i) dispatch.allocs.push_back({StrCat("n", i), 1, 0, {}});
  send(scheduler, Dispatches{bench->state().scheduler().epoch, {dispatch}});
  Report started;
  started.outbox_seq = started.attempt = 1;
  started.kind = NotifyKind::kStart;
  started.job = dispatch.job;
  send(workers.front(), Notify{"n1", 7, {started}});
  ASSERT_EQ(bench->state().job(dispatch.job)->state, JobState::kRunning);

  JobSpec step = held_job([](JobOptions&) {});
  step.step = std::make_shared<const Step>(Step{dispatch.job, {"*"}});
  const Outcome added = send(ann, step);
  EXPECT_EQ(added.status, 0) << added.message;

  const Outcome listed = bench->call(ann, [&](wire::Request::Builder request) {
    auto owners = request.initOp().initJobList().initStepsOf(10'000);
    for (unsigned i = 0; i < owners.size(); ++i) owners.set(i, dispatch.job);
  });
  EXPECT_GT(listed.rows, 0U) << listed.message;
  EXPECT_LE(listed.silence, kLongestPause);

  JobControl kill;
  kill.ids = {dispatch.job};
  EXPECT_EQ(send(ann, kill).status, 0);
}

// ---- entries that change many records -----------------------------------------------------------

// An entry can be paused only where it reports progress.
class ManyRecords : public ::testing::Test {
 protected:
  static constexpr uint64_t kLongestSlice = kLongestPause / 10;
  static constexpr uint32_t kRecords = 60'000;

  ManyRecords() { apply({}); }  // for the cluster's version

  Result apply(Op op) {
    Entry entry;
    entry.version = own_version();
    entry.time_ms = 1'700'000'000'000 + clock_offset_ms_;
    entry.clock_offset_ms = clock_offset_ms_;
    Command& command = entry.commands.emplace_back();
    command.who.role = Role::kUser;
    command.who.user = "root";
    command.op = std::move(op);
    uint64_t longest = 0, since = steps();
    const auto end_slice = [&] {
      longest = std::max(longest, steps() - since);
      since = steps();
    };
    const state::Applied applied = state_.apply(state_.applied() + 1, entry, false, end_slice);
    end_slice();
    EXPECT_LE(longest, kLongestSlice) << "entry " << state_.applied();
    events_ = applied.events.size();
    return applied.results.at(0);
  }

  // Releasing every second task gives each task a record of its own.
  JobId submit_divided_array(const std::string& queue) {
    JobSpec spec = held_job([](JobOptions&) {});
    spec.user = "root";
    spec.queue = queue;
    for (uint32_t i = 0; i < kRecords; ++i) spec.array.push_back(i);
    const JobId array = apply(spec).job;
    JobControl release;
    release.action = JobAction::kRelease;
    for (JobId id = array; id < array + kRecords; id += 2) release.ids.push_back(id);
    EXPECT_EQ(apply(release).count, kRecords / 2);
    return array;
  }

  state::State state_;
  int64_t clock_offset_ms_ = 0;
  size_t events_ = 0;
};

TEST_F(ManyRecords, ControlsOfAWholeArrayCanBePausedOften) {
  JobControl control;
  control.ids = {submit_divided_array("default")};
  control.whole_array = true;
  for (const JobAction action :
       {JobAction::kHold, JobAction::kRelease, JobAction::kModify, JobAction::kKill}) {
    control.action = action;
    control.modify_mask = action == JobAction::kModify ? bit_of(JobChange::time_limit_s) : 0;
    control.modify.time_limit_s = 60;
    EXPECT_GE(apply(control).count, kRecords / 2);
  }
}

TEST_F(ManyRecords, AStepOfTheClockCanBePausedOften) {
  submit_divided_array("default");
  clock_offset_ms_ = 3'600'000;
  apply({});
  EXPECT_EQ(events_, kRecords);
}

TEST_F(ManyRecords, TheRemovalOfALongQueueCanBePausedOften) {
  QueueControl control;
  control.queue.name = "long";
  ASSERT_EQ(apply(control).status, 0);
  submit_divided_array("long");
  control.action = QueueAction::kRemove;
  EXPECT_NE(apply(control).status, 0);
}

TEST_F(ManyRecords, ALargeConfigurationCanBePausedOften) {
  ConfigChange change = qos_chain(9000, 1);
  EXPECT_EQ(apply(change).status, 0);
  std::swap(change.put, change.remove);
  EXPECT_EQ(apply(change).status, 0);
}

TEST_F(ManyRecords, APageOfTheConfigurationCostsTheSameInALargerOne) {
  const auto add_account = [this](const std::string& name) {  // of more than one page
    ConfigChange change;
    for (int i = 0; i <= 6000; ++i) {
      Association& member = change.put.associations.emplace_back();
      member.account = name;
      member.is_default = i != 0;
      if (i != 0) member.user = StrCat(name, i);
    }
    EXPECT_EQ(apply(change).status, 0);
  };
  const auto longest_page = [this] {
    uint64_t longest = 0;
    std::string after;
    for (bool more = true; more; more = !after.empty()) {
      const uint64_t before = steps();
      state_.configuration(std::string(after), &after);
      longest = std::max(longest, steps() - before);
    }
    return longest;
  };
  add_account("a");
  const uint64_t smaller = longest_page();
  for (const char* const name : {"b", "c", "d"}) add_account(name);
  EXPECT_LE(longest_page(), smaller + smaller / 10);
}

// ---- logs of earlier releases, whose primaries accepted all of this -----------------------------

class OldLog : public ::testing::TestWithParam<ClusterVersion> {
 protected:
  static constexpr uint64_t kLongestReplay = 1'000'000'000;  // steps

  OldLog() {
    Join join;
    join.role = Role::kWorker;
    join.host.name = "n1";
    join.host.cpus = 4;
    Identity worker;
    worker.role = Role::kWorker;
    worker.name = "n1";
    replay(join, worker);
  }

  Result replay(Op op, Identity who = {}) {
    Entry entry;
    entry.version = GetParam();
    entry.time_ms = 1'700'000'000'000;
    Command& command = entry.commands.emplace_back();
    command.who = std::move(who);
    if (command.who.name.empty()) {
      command.who.role = Role::kUser;
      command.who.user = "root";
    }
    command.op = std::move(op);
    const Meter meter;
    Result result = state_.replay(state_.applied() + 1, entry).results.at(0);
    EXPECT_LE(meter.read().steps, kLongestReplay);
    return result;
  }

  state::State state_;
};

TEST_P(OldLog, WithExpensiveHostListsReplaysWithTheSameResults) {
  const std::vector<std::string> lists = wire::expensive_host_lists(kTextBytes, "w");
  for (const std::string& list : lists) {
    SCOPED_TRACE(list.substr(0, 60));
    const Result result = replay(held_job([&](JobOptions& o) { o.wanted_hosts = list; }));
    EXPECT_EQ(result.status, 0) << result.message.text();
    EXPECT_TRUE(result.message.is(code::kUnfitRequiredHosts)) << result.message.text();
  }
  const Result refused = replay(held_job([&](JobOptions& options) {
    options.wanted_hosts = lists.front();
    options.must_fit = true;
  }));
  EXPECT_EQ(refused.message.text(), code::kTooManyRequiredHosts(20 * 20 * 20, 1).text());
}

INSTANTIATE_TEST_SUITE_P(Releases, OldLog, ::testing::Values(state::kVersion04, state::kVersion05));

class LogOf05 : public OldLog {};

TEST_P(LogOf05, SearchesAllHostsForAWarning) {
  ConfigChange site = large_site();
  site.put.topology = Topology{{{"s/r", "p-[1-10000]"}}, {}};
  ASSERT_EQ(replay(site).status, 0);
  const auto spread = [](JobOptions& options) {
    options.queues = sixteen_queues();
    options.segment = 2;
    options.spread_segments = true;
    options.refused_hosts = wire::expensive_host_lists(kTextBytes, "p-").at(9);
  };
  const Result result = replay(held_job(spread, 4));
  EXPECT_EQ(result.status, 0);
  EXPECT_TRUE(result.message.is(code::kRacksTooSmall)) << result.message.text();
}

TEST_P(LogOf05, WithRepetitivePoolsAndRacksReplays) {
  ConfigChange change;
  change.put.pools = {pool_named("p", wire::expensive_host_lists(16'000, "p").front(), 8000)};
  change.put.topology = Topology{{{"s/r", wire::repeated(100'000, ",", "n[1-99999]")}}, {}};
  const Result result = replay(change);
  EXPECT_EQ(result.status, 0) << result.message.text();
  EXPECT_EQ(state_.hosts().at("n1").location, "s/r");
}

TEST_P(LogOf05, WithALongChainOfQosReplaysAndNamesTheSameCycle) {
  ConfigChange ring = qos_chain(9000, 1);
  ring.put.qos.back().preempts = {"q8000"};
  const Result refused = replay(ring);
  EXPECT_EQ(refused.message.text(), code::kQosPreemptionCycle("q8000", "q8001").text());
  EXPECT_EQ(refused.count, 8001U);
  EXPECT_EQ(replay(qos_chain(9000, 1)).status, 0);
}

INSTANTIATE_TEST_SUITE_P(Releases, LogOf05, ::testing::Values(state::kVersion05));

// ---- the parsers of workers and commands --------------------------------------------------------

template <typename Parse>
void expect_bounded(const std::vector<std::string>& texts, const Parse& parse) {
  for (const std::string& text : texts) {
    const Meter meter;
    parse(text);
    EXPECT_LE(meter.read().steps, 3 * kLongestPause) << text.substr(0, 60);
  }
}

TEST(ExpensiveTexts, CostTheirParsersABoundedAmount) {
  expect_bounded(wire::expensive_array_ranges(100'000),
                 [](const std::string& text) { parse_array_spec(text).IgnoreError(); });
  expect_bounded(wire::expensive_calendars(),
                 [](const std::string& text) { EXPECT_TRUE(Calendar::parse(text).ok()) << text; });
  expect_bounded(wire::expensive_bindings(100'000),
                 [](const std::string& text) { layout::Binding::parse(text); });
  for (const char* const order : {"", "plane=1"}) {
    expect_bounded(wire::expensive_task_counts(20'000), [order](const std::string& text) {
      if (const auto counts = stream::parse_counts(text)) {
        EXPECT_TRUE(stream::Layout::ordered(*counts, /*cyclic=*/true, order).has_value());
      }
    });
  }
  expect_bounded(wire::expensive_host_lists(500, "n"), [](const std::string& text) {
    Step step;
    step.packed_hosts = text;
    step.packed_counts = "10000;;1(x10000);";
    EXPECT_FALSE(unpacked(std::make_shared<const Step>(step))->hosts.empty());
  });
}

}  // namespace
}  // namespace xce::service::testing
