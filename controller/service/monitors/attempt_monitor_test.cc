#include "controller/service/monitors/attempt_monitor.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "controller/state/testing/attempts_testutil.h"

namespace xce::service {
namespace {

using state::AttemptCluster;

class RecordingFencer final : public Fencer {
 public:
  void start(const FenceRequest& request) override { started.push_back(request); }
  std::vector<FenceRequest> take_confirmed() override { return std::exchange(confirmed, {}); }

  std::vector<FenceRequest> started, confirmed;
};

// A primary with 20 hosts that send a heartbeat every 100 ms, unless they are silent.
class AttemptTimers : public ::testing::Test {
 protected:
  static constexpr uint64_t kTickMs = 100;

  AttemptTimers() { elect(); }
  void elect() {
    liveness.restart(now_ms);
    monitor.restart();
  }
  void pass(uint64_t ms) {
    for (const uint64_t until_ms = now_ms + ms; now_ms < until_ms;) {
      now_ms += kTickMs;
      c.time_ms += kTickMs;
      for (const auto& [name, host] : c.state.hosts()) {
        if (silent.count(name) != 0) continue;
        if (host.state >= HostState::kUnreachable) c.boot(name);
        liveness.heard(name, now_ms);
      }
      std::vector<Op> ops;
      for (std::string& name : liveness.lost(c.state.hosts(), now_ms))
        ops.emplace_back(HostLost{std::move(name)});
      monitor.scan(now_ms, c.time_ms, stalled_ms, &ops);
      for (Op& op : ops) c.run(state::controller(), std::move(op));
    }
  }
  // The time until the job stops or is marked to stop; `most_ms` if it does not.
  uint64_t runs_for_ms(JobId id, uint64_t most_ms) {
    const uint64_t begin_ms = now_ms;
    while (now_ms - begin_ms < most_ms && has_hosts(c.job(id).state) &&
           c.job(id).desired == Desired::kRun)
      pass(kTickMs);
    return now_ms - begin_ms;
  }
  JobId start(bool requeue, Recovery recovery = {}) {
    const JobId id = c.start(AttemptCluster::job_with(requeue, std::move(recovery)));
    pass(1000);
    return id;
  }
  void silence_first(int hosts) {
    for (int i = 1; i <= hosts; ++i) silent.insert("n" + std::to_string(i));
  }
  void set_racks(std::vector<Rack> racks) {
    Policy policy;
    policy.kind = PolicyKind::kTopology;
    policy.topology = Topology{std::move(racks), {}};
    ASSERT_EQ(c.run(state::root(), PolicyControl{false, policy}).message, "");
  }

  AttemptCluster c{20};
  ServiceOptions options;
  Liveness liveness{options.host_grace_ms};
  AttemptMonitor monitor{&options, &c.state, &liveness};
  uint64_t now_ms = 1'000'000;
  uint64_t stalled_ms = 0;  // of the primary's writes
  std::set<std::string> silent;
};

TEST_F(AttemptTimers, AShortLeaseExpiresAfterItsMargin) {
  const JobId id = start(false, state::expedited());
  silent = {"n2"};
  EXPECT_EQ(runs_for_ms(id, 10'000), 2700u);
}

TEST_F(AttemptTimers, AFailedGpuJobWaitsForItsWorkerToLookAtTheGpus) {
  Join join{Role::kWorker, c.host("n1").attrs, 1, 30000};
  Hardware hardware;
  hardware.gpus.emplace_back().uuid = "GPU-0";
  join.host.hardware = hardware;
  join.host.gres = {{"gpu", 1}};
  c.run(state::a_daemon(Role::kWorker, "n1"), join);
  JobSpec spec = state::a_job();
  spec.gres = join.host.gres;
  for (const bool goes_silent : {false, true}) {
    const JobId id = c.run(state::alice(), spec).job;
    Dispatch item = c.plan(id, {"n1"});
    item.allocs[0].gres = spec.gres;
    c.dispatch(item);
    c.end(id, JobState::kFailed, 1);
    if (goes_silent) silent = {"n1"};
    pass(goes_silent ? 5000 : 900);
    EXPECT_TRUE(has_hosts(c.job(id).state));
    pass(goes_silent ? options.host_grace_ms : 300);
    EXPECT_EQ(c.job(id).state, JobState::kFailed);
  }
}

TEST_F(AttemptTimers, ANewPrimaryCountsFromItsElection) {
  const JobId id = start(false, state::expedited());
  silent = {"n2"};
  pass(2500);
  elect();
  EXPECT_EQ(runs_for_ms(id, 10'000), 4200u) << "1,500 ms to find it, then 2,700 ms";
}

TEST_F(AttemptTimers, AfterItsOwnStallAPrimaryWaitsAsAfterAnElection) {
  const JobId id = start(false, state::expedited());
  silent = {"n2"};
  now_ms += 3000;
  pass(kTickMs);
  EXPECT_EQ(runs_for_ms(id, 10'000), 4200u);
}

TEST_F(AttemptTimers, AnExpeditedJobSurvivesAMassSilence) {
  const JobId id = start(false, state::expedited());
  silence_first(8);
  EXPECT_EQ(runs_for_ms(id, 20'000), 20'000u);
  silent = {"n2"};  // a straggler
  pass(2000);
  silent.clear();
  EXPECT_EQ(runs_for_ms(id, 5000), 5000u);
}

TEST_F(AttemptTimers, ASilentRackRestartsOnlyItsExpeditedJobs) {
  options.host_timeout_ms = 30'000;
  set_racks({{"r1", "n[1-10]"}, {"r2", "n[11-20]"}});
  const JobId ordinary = start(false), id = start(false, state::expedited());
  silence_first(10);
  silent.insert("n20");  // by coincidence
  EXPECT_EQ(runs_for_ms(id, 20'000), 2700u);
  EXPECT_EQ(c.shows(id), "PENDING");
  EXPECT_EQ(runs_for_ms(ordinary, 60'000), 60'000u) << "the rack's switch may have failed";
}

TEST_F(AttemptTimers, ARestartedJobIsNotOfferedTheSilentHostsOfItsRack) {
  set_racks({{"r1", "n[1-10]"}, {"r2", "n[11-20]"}});
  const JobId id = start(false, state::expedited());
  silent = {"n1", "n2", "n20"};
  pass(500);
  silent.insert({"n3", "n4"});
  EXPECT_EQ(runs_for_ms(id, 20'000), 2200u);
  for (const char* name : {"n3", "n4"}) EXPECT_EQ(c.host(name).state, HostState::kUnreachable);
  for (const char* name : {"n5", "n20"}) EXPECT_EQ(c.host(name).state, HostState::kUp);
}

TEST_F(AttemptTimers, TwoSilentRacksAreAMassSilence) {
  set_racks({{"r1", "n[1-4]"}, {"r2", "n[5-8]"}, {"r3", "n[9-20]"}});
  const JobId id = start(false, state::expedited());
  silence_first(8);
  EXPECT_EQ(runs_for_ms(id, 20'000), 20'000u);
}

TEST_F(AttemptTimers, TheSilenceOfTheOnlyRackIsAMassSilence) {
  set_racks({{"r1", "n[1-20]"}});
  const JobId id = start(false, state::expedited());
  silence_first(20);
  EXPECT_EQ(runs_for_ms(id, 20'000), 20'000u);
}

TEST_F(AttemptTimers, IdleHeartbeatsAfterAFailedScriptAreNoMassSilence) {
  options.mass_silence_hosts = 2;
  const JobId id = start(false, state::expedited());
  c.end(c.start_step(id), JobState::kKilled);
  c.end(id, JobState::kFailed, 1);
  silent = {"n2"};
  pass(1400);
  silent = {"n1", "n2"};
  pass(1100);
  silent = {"n2"};
  pass(200);
  EXPECT_EQ(c.shows(id), "PENDING");
}

TEST_F(AttemptTimers, TheSiteTimeoutEndsJobsWithoutALease) {
  const JobId id = start(false);
  silence_first(7);
  EXPECT_EQ(runs_for_ms(id, 400'000), 300'000u);
  EXPECT_EQ(c.shows(id), "LOST");
}

TEST_F(AttemptTimers, ATimeLimitIsAssumedOnlyAfterTenMinutesOfSilence) {
  options.host_timeout_ms = 0;
  JobSpec spec = state::a_job();
  spec.time_limit_s = 20;
  const JobId id = c.start(spec);
  pass(1000);
  silence_first(1);
  EXPECT_EQ(runs_for_ms(id, 700'000), 600'000u);
  EXPECT_EQ(c.shows(id), "TIMEOUT");
}

TEST_F(AttemptTimers, AMassSilenceSuspendsTheSiteTimeout) {
  options.host_timeout_ms = 30'000;
  options.mass_silence_timeout_ms = 100'000;
  const JobId id = start(false);
  silence_first(8);
  pass(50'000);
  elect();  // the next primary sees the same group
  EXPECT_EQ(runs_for_ms(id, 200'000), 129'900u);
}

TEST_F(AttemptTimers, LeasesAreKeptWhileNoHostAnswers) {
  start(/*requeue=*/true);
  const auto gone = [&] { return liveness.gone(c.state.hosts(), now_ms, monitor.isolated_ms()); };
  silence_first(20);
  pass(60'000);
  EXPECT_EQ(gone().size(), 0u);
  silent = {"n1"};
  pass(42'000);
  EXPECT_EQ(gone().size(), 0u);
  pass(1000);
  EXPECT_EQ(gone(), std::vector<std::string>{"n1"});
}

TEST_F(AttemptTimers, ALeaseIsNotKeptForAHostThatHasLostItsData) {
  start(/*requeue=*/true);
  silence_first(20);
  pass(60'000);
  liveness.lost_data("n1", now_ms);
  EXPECT_EQ(liveness.gone(c.state.hosts(), now_ms, monitor.isolated_ms()),
            std::vector<std::string>{"n1"});
}

TEST_F(AttemptTimers, HostsThatDiedEarlierAreNotPartOfAMassSilence) {
  options.host_timeout_ms = 30'000;
  for (int i = 5; i <= 20; ++i) silent.insert("n" + std::to_string(i));
  pass(40'000);
  const JobId id = start(false);
  silent.insert("n1");
  EXPECT_EQ(runs_for_ms(id, 60'000), 30'000u);
}

TEST_F(AttemptTimers, AFailureIsConfirmedOnlyByLaterHeartbeats) {
  const JobId id = start(true);
  silent = {"n2"};
  c.end(id, JobState::kFailed, 1);
  pass(5000);
  EXPECT_EQ(c.job(id).state, JobState::kRunning);
  silent.clear();
  pass(kTickMs);
  EXPECT_EQ(c.shows(id), "FAILED");
}

TEST_F(AttemptTimers, ProgressAndFailoversRestartTheProgressTimeout) {
  Recovery recovery;
  recovery.progress_timeout_s = 5;
  const JobId id = start(false, recovery);
  pass(3000);
  c.about(state::alice(), JobAction::kProgress, id, 1);
  pass(4000);
  elect();
  EXPECT_EQ(runs_for_ms(id, 10'000), 5000 + kTickMs);
  EXPECT_EQ(c.job(id).attempts->stop, StopCause::kHung);
}

TEST_F(AttemptTimers, AJobThatCannotReportIsNotHung) {
  Recovery recovery;
  recovery.progress_timeout_s = 5;
  const JobId id = start(false, recovery);
  silent = {"n2"};
  EXPECT_EQ(runs_for_ms(id, 20'000), 20'000u);
}

TEST_F(AttemptTimers, TheFirstOutageOfWritesSinceAReportRestartsTheProgressTimeout) {
  Recovery recovery;
  recovery.progress_timeout_s = 60;
  const JobId id = start(false, recovery);
  const auto outage_after = [this](uint64_t ms) {
    pass(ms);
    stalled_ms = 5000;
    pass(kTickMs);
    stalled_ms = 0;
  };
  outage_after(50'000);
  pass(50'000);
  c.about(state::alice(), JobAction::kProgress, id, 1);
  outage_after(50'000);
  outage_after(20'000 - kTickMs);
  EXPECT_EQ(runs_for_ms(id, 90'000), 40'000u);
}

TEST_F(AttemptTimers, AJobIsNotHungWhileItsReportMayBeAmongSlowWrites) {
  Recovery recovery;
  recovery.progress_timeout_s = 60;
  const JobId id = start(false, recovery);
  stalled_ms = 500;
  EXPECT_EQ(runs_for_ms(id, 90'000), 90'000u);
  stalled_ms = 0;
  EXPECT_EQ(runs_for_ms(id, 90'000), kTickMs);
}

TEST_F(AttemptTimers, FencingCountsOnlyIfTheHostStayedSilent) {
  const auto fencer = std::make_shared<RecordingFencer>();
  options.fencer = fencer;
  const JobId id = start(true);
  silent = {"n1", "n9"};  // n9 has no jobs
  pass(12'000);
  ASSERT_EQ(fencer->started.size(), 1u);
  silent.clear();
  pass(1000);
  silent = {"n1"};
  pass(12'000);
  ASSERT_EQ(fencer->started.size(), 2u);
  fencer->confirmed = {fencer->started[0]};
  EXPECT_EQ(runs_for_ms(id, 1000), 1000u);
  fencer->confirmed = {fencer->started[1]};
  EXPECT_EQ(runs_for_ms(id, 1000), kTickMs);
  EXPECT_EQ(c.shows(id), "PENDING");
}

}  // namespace
}  // namespace xce::service
