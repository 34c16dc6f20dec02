// A step on many hosts is one small record, in the state and in a snapshot.
#include <string>
#include <vector>

#include "controller/saved_state/state_codec.h"
#include "controller/state/compat/rules.h"
#include "controller/state/snapshot.h"
#include "controller/state/testing/state_testutil.h"
#include "model/types/packed_step.h"

namespace xce::state {
namespace {

std::string snapshot_of(const State& state) {
  std::string bytes;
  EXPECT_TRUE(service::save_state(state, [&](std::string_view more) {
    bytes.append(more);
    return true;
  }));
  return bytes;
}

// The number of rows in each step record.
class RecordSizes final : public StateBuilder {
 public:
  void step(const SavedStep& step) override { sizes.push_back(step.hosts.size()); }
  std::vector<size_t> sizes;
};

std::vector<size_t> record_sizes_of(const State& state) {
  RecordSizes records;
  state.save(records);
  return records.sizes;
}

// The snapshot loads as the same state, with the same records.
void expect_round_trip(const State& saved) {
  const std::string bytes = snapshot_of(saved);
  size_t at = 0;
  const auto state = service::load_state([&](char* to, size_t n) {
    n = bytes.copy(to, n, at);
    at += n;
    return n;
  });
  ASSERT_TRUE(state.ok()) << state.status();
  EXPECT_EQ(record_sizes_of(**state), record_sizes_of(saved));
  EXPECT_EQ((*state)->check_invariants(), std::vector<std::string>{});
  EXPECT_EQ((*state)->fingerprint(), saved.fingerprint());
}

// Job 1 of alice runs on the hosts n0, n1 and so on, with two CPUs on each.
class WideJob : public Cluster {
 public:
  explicit WideJob(uint32_t count, ClusterVersion version = since(kVersion05)) : Cluster(version) {
    join_scheduler("s", 1);
    for (uint32_t i = 0; i < count; ++i) join_host(hosts.emplace_back("n" + std::to_string(i)), 2);
    JobSpec spec = a_job();
    spec.nodes = count;
    run(alice(), std::move(spec));
    dispatch(plan(1, hosts, 2));
    notify("n0", {report("n0", NotifyKind::kStart, 1)});
  }
  JobId add_step(std::vector<std::string> where, StepShare share = StepShare::kNone,
                 bool movable = false) {
    Step step{1, std::move(where)};
    step.share = share;
    step.movable = movable;
    JobSpec spec = a_job();
    spec.body = std::make_shared<const JobBody>(
        JobBody{"", {"/bin/true"}, {"LARGE=" + std::string(100'000, 'x')}});
    spec.step = std::make_shared<const Step>(std::move(step));
    const Result result = run(alice(), std::move(spec));
    EXPECT_EQ(result.status, 0) << result.message;
    return result.job;
  }
  void tell(JobId row, NotifyKind kind) {
    const std::string host = job(row).allocs.at(0).host;
    Report told = report(host, kind, row);
    told.time_ms = ++time_ms;
    told.stdout_file = told.stderr_file = "/dev/null";
    told.usage = {row, 2 * row, 3 * row};
    notify(host, {told});
  }

  std::vector<std::string> hosts;
};

TEST(StepRecords, AStepOnTenThousandHostsTakesLessThanTwoMegabytes) {
  WideJob c(10'000);
  const size_t before = snapshot_of(c.state).size();
  const JobId first = c.add_step({"*"});
  ASSERT_EQ(first, 2);
  for (JobId row = first; row < first + 10'000; ++row) c.tell(row, NotifyKind::kStart);
  EXPECT_EQ(record_sizes_of(c.state), std::vector<size_t>{10'000});
  EXPECT_LT(snapshot_of(c.state).size() - before, 2'000'000);
  expect_round_trip(c.state);
  const Job last = c.job(first + 9'999);
  EXPECT_EQ(last.state, JobState::kRunning);
  EXPECT_EQ(last.allocs.at(0).host, "n9999");
  EXPECT_EQ(unpacked(last.spec.step)->hosts, c.hosts);

  // It leaves room in the default limits.
  EXPECT_NE(c.add_step({"*"}), 0);
  EXPECT_EQ(c.run(alice(), a_job()).status, 0);
}

TEST(StepRecords, EachHostKeepsItsOwnStatus) {
  WideJob c(5);
  c.add_step({"*"});
  c.tell(3, NotifyKind::kStart);
  c.tell(4, NotifyKind::kStart);
  c.tell(4, NotifyKind::kFinish);
  c.control(root(), JobAction::kKill, {5});
  EXPECT_EQ(record_sizes_of(c.state), std::vector<size_t>{5});
  EXPECT_EQ(c.job(2).state, JobState::kStarting);
  EXPECT_EQ(c.job(3).state, JobState::kRunning);
  EXPECT_EQ(c.job(4).state, JobState::kCompleted);
  EXPECT_EQ(c.job(4).usage->cpu_ms, 4);
  EXPECT_EQ(c.job(5).desired, Desired::kKill);
  EXPECT_EQ(c.job(6).desired, Desired::kRun);
  expect_round_trip(c.state);
}

TEST(StepRecords, ARowThatDiffersInMoreThanItsStatusIsKeptWhole) {
  Job row;
  row.array_id = row.id = 7;
  row.spec.step = std::make_shared<const Step>(Step{1});
  row.allocs = {{"n1", 2, 3, {{"gpu", 1, {5}}}, 4}};
  Job renamed = row;
  renamed.id = 8;
  renamed.spec.name = "other";
  StepRecord record;
  ASSERT_TRUE(record.put(row));
  EXPECT_FALSE(record.put(renamed));
  EXPECT_EQ(record.status(8), nullptr);
  EXPECT_EQ(renamed.id, 8);
  EXPECT_EQ(renamed.allocs, row_of(record.common(), 7, *record.status(7)).allocs);
  EXPECT_EQ(renamed.allocs.at(0).gres.at(0).indices, std::vector<uint32_t>{5});
}

TEST(StepRecords, AWaitingStepMovesToTheHostsThatBecomeFree) {
  WideJob c(6);
  const JobId low = c.add_step({"n0", "n1", "n2", "n3"}, StepShare::kWhole);
  const JobId high = c.add_step({"n4", "n5"}, StepShare::kWhole);
  const JobId waits = c.add_step({"n0", "n1"}, StepShare::kWhole, true);
  expect_round_trip(c.state);
  c.tell(high, NotifyKind::kFinish);
  EXPECT_EQ(c.job(waits).state, JobState::kPending);
  c.tell(high + 1, NotifyKind::kFinish);
  EXPECT_EQ(c.job(waits + 1).allocs.at(0).host, "n5");
  EXPECT_EQ(unpacked(c.job(waits).spec.step)->tasks, (std::vector<uint32_t>{0, 0, 0, 0, 1, 1}));
  EXPECT_EQ(c.job(low).state, JobState::kStarting);
  EXPECT_EQ(record_sizes_of(c.state), (std::vector<size_t>{4, 2, 2}));
}

TEST(StepRecords, StepsStayRowsUntilTheClusterHasVersion05) {
  WideJob c(5, kVersion04);
  c.add_step({"*"});
  EXPECT_EQ(record_sizes_of(c.state), std::vector<size_t>{});
  c.upgrade_to(kVersion05);
  c.tell(3, NotifyKind::kStart);
  EXPECT_EQ(record_sizes_of(c.state), std::vector<size_t>{5});
  EXPECT_EQ(c.job(3).spec.step->hosts, c.hosts);
  expect_round_trip(c.state);
}

}  // namespace
}  // namespace xce::state
