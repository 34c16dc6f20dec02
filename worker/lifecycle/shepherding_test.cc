// The shepherd's and the guard's decisions, with a job and a clock that exist only in the test.
#include "worker/lifecycle/shepherding.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "worker/lifecycle/guarding.h"
#include "worker/lifecycle/orders.h"

namespace xce::worker {
namespace {

constexpr int64_t kExpiryMs = 30'000;

// A job that starts at once and survives every signal except SIGKILL.
class FakeJob : public ShepherdedJob, public GuardedShepherd, public Clocks {
 public:
  int64_t monotonic_ms() const override { return now_ms; }
  int64_t boot_ms() const override { return now_ms; }
  int64_t wall_ms() const override { return now_ms; }

  Wakeup wait(int64_t timeout_ms) override {
    if (!started_ || end) return {};
    const int64_t until_ms = timeout_ms < 0 ? INT64_MAX : now_ms + timeout_ms;
    if (script.empty() || script.begin()->first > until_ms) {
      now_ms = until_ms;
    } else {
      now_ms = std::max(now_ms, script.begin()->first);
      script.extract(script.begin()).mapped()();
    }
    wakeup.orders = !orders.empty();
    return std::exchange(wakeup, {});
  }
  std::string read_orders() override { return std::exchange(orders, {}); }
  std::optional<Lease> read_lease() override { return lease; }
  void answer(stream::StopKind verdict) override { answers.push_back(verdict); }
  void mark_tasks(stream::StopKind kind) override {
    if (signals.empty()) mark = kind;
  }
  Start look_at_start() override {
    return std::exchange(started_, true) ? Start::kNoNews : Start::kRuns;
  }
  void allow_start() override {}
  bool opened_files() const override { return true; }
  std::optional<StartFailure> start_failure() const override { return std::nullopt; }
  Reaped reap() override { return {end, end.has_value()}; }
  void signal_all(uint32_t signal, bool /*spare_session*/) override { signal_job(signal); }
  void signal_beside_steps(uint32_t signal) override {
    ++marked;
    signal_job(signal);
  }
  void signal_script(uint32_t signal) override { signal_job(signal); }
  void note_stopped_processes() override { now_ms += note_takes_ms; }
  void continue_other_processes() override {
    signal_job(kSigCont);
    spared_stopped = true;
  }
  void kill_cgroup() override {}
  bool needs_polling() const override { return false; }
  Excess measure() override { return {}; }
  void announce_stop(const ShepherdSpec& /*spec*/, StopCause /*cause*/,
                     const HostFault& /*fault*/) override {}
  StatusStarted describe_start(bool /*alive*/) override { return {}; }
  void describe_exit(const ShepherdSpec& spec, const Course& course, StatusExit* exit) override {
    describe_end(spec, course, EndEvidence(), exit);
    outcome = exit->outcome;
  }
  void append_status(const Status& records) override {
    if (records.started) absl::StrAppend(&files, "start@", now_ms, " ");
    if (!records.changes.empty()) absl::StrAppend(&files, "change@", now_ms, " ");
    if (records.exit) absl::StrAppend(&files, "exit@", now_ms, " ");
  }
  void publish_in_background(const Status& records) override {
    absl::StrAppend(&files, "background@", now_ms, " ");
    lease_paused_s = std::max(lease_paused_s, records.lease_paused_s);
    for (const StatusStopping& stop : records.stops)
      absl::StrAppend(&signals, stop.in_notice ? "notice" : "stopping", stop.cause, "@", now_ms,
                      " ");
  }
  void sync_status() override { absl::StrAppend(&files, "sync@", now_ms, " "); }
  void notify_worker() override {}

  // For the guard, the shepherd is stuck in a disk wait until the job is dead.
  bool wait_for_signal(int64_t timeout_ms) override {
    now_ms += timeout_ms;
    return false;
  }
  void signal_shepherd(Signal /*signal*/) override {}
  void signal_job(uint32_t signal) override {
    if (end || (signal == kSigCont && !logs_sigcont)) return;
    absl::StrAppend(&signals, signal, "@", now_ms, " ");
    if (signal == kSigKill) end = end_at_sigkill;
  }
  std::optional<End> reap_shepherd() override {
    return end || now_ms > 2 * kExpiryMs ? std::optional<End>(End{}) : std::nullopt;
  }
  void kill_inherited() override {}

  int64_t now_ms = 0;
  int64_t note_takes_ms = 0;
  bool logs_sigcont = false, spared_stopped = false;
  int marked = 0;
  std::map<int64_t, std::function<void()>> script;  // what happens when
  Lease lease{kExpiryMs};
  uint32_t lease_paused_s = 0;
  Wakeup wakeup;
  std::string orders;
  std::optional<ProcessEnd> end;
  ProcessEnd end_at_sigkill{128 + kSigKill, kSigKill};
  std::string signals, files, outcome;  // what the shepherd did
  std::vector<stream::StopKind> answers;
  stream::StopKind mark = stream::StopKind::kNone;  // if it preceded all signals

 private:
  bool started_ = false;
};

ShepherdSpec leased_spec() {
  ShepherdSpec spec;
  spec.job.spec.requeue = true;
  return spec;
}

void supervise(const ShepherdSpec& spec, FakeJob* job) { Shepherding(spec, job, job).run(true); }

// The host freezes after a second, and wakes at `wake_ms`.
void freeze_until(
    int64_t wake_ms, FakeJob* job, const std::function<void()>& meanwhile = [] {}) {
  job->script[1000] = [=] {
    job->now_ms = wake_ms;
    meanwhile();
  };
}

// The signals of a job with a limit of 60 s and a warning 10 s before it.
std::string signals_after(bool slurm, const std::map<int64_t, std::string>& orders) {
  ShepherdSpec spec;
  spec.job.spec.time_limit_s = 60;
  spec.job.spec.warn_signal = 12;
  spec.job.spec.warn_before_s = 10;
  JobOptions options;
  options.slurm = slurm;
  spec.job.spec.options = options;
  FakeJob job;
  job.logs_sigcont = true;
  for (const auto& order : orders)
    job.script[order.first] = [&job, &order] { job.orders = order.second; };
  supervise(spec, &job);
  return job.signals;
}

std::string limit_order(ClockStops stops) {
  Order order;
  order.control = Control::kLimit;
  order.time_limit_s = 60;
  order.stops = stops;
  return encode_order(order);
}

TEST(Shepherding, APausePostponesTheWarningAndTheLimit) {
  const std::map<int64_t, std::string> orders = {{1000, limit_order({0, true}) + "suspend\n"},
                                                 {101'000, limit_order({100, false}) + "resume\n"}};
  EXPECT_EQ(signals_after(false, orders),
            "19@1000 18@101000 12@150000 15@160000 18@160000 9@190000 ");
  EXPECT_EQ(signals_after(true, orders),
            "20@1000 19@3000 18@101000 18@150000 12@150000 18@160000 15@160000 9@190000 ");
}

TEST(Shepherding, ALimitWithPausesHasTheFormThatRunningShepherdsRead) {
  EXPECT_EQ(limit_order({100, false}), "limit 60 60 100 0\n");
  EXPECT_EQ(limit_order({100, true}), "limit 60 60 100 1\n");
}

TEST(Shepherding, TheOwnersSuspensionCountsAndOutlastsTheWarning) {
  EXPECT_EQ(signals_after(true, {{1000, "suspend\n"}}),
            "20@1000 19@3000 12@50000 18@60000 15@60000 9@90000 ");
}

TEST(Shepherding, AnEarlyResumeCancelsSigstop) {
  EXPECT_EQ(signals_after(true, {{1000, "suspend\n"}, {2000, "resume\n"}, {9000, "kill 9\n"}}),
            "20@1000 18@2000 9@9000 ");
}

TEST(Shepherding, APausedSlurmJobIsKilledWithoutWaking) {
  EXPECT_EQ(signals_after(true, {{1000, limit_order({0, true}) + "suspend\n"}, {9000, "kill 0\n"}}),
            "20@1000 19@3000 9@9000 ");
}

using stream::StopKind;

ShepherdSpec script_spec() {
  ShepherdSpec spec;
  spec.job.by_verdict = true;
  spec.job.spec.time_limit_s = 60;
  return spec;
}

ShepherdSpec step_spec(uint32_t own_limit_s, bool no_kill = false) {
  ShepherdSpec spec;
  Step step;
  step.own_time_limit_s = own_limit_s;
  spec.job.spec.step = std::make_shared<const Step>(step);
  spec.job.spec.time_limit_s = 60;
  Recovery recovery;
  recovery.no_kill = no_kill;
  spec.job.spec.recovery = recovery;
  return spec;
}

std::string preemption(uint32_t notice_s) {
  Order order;
  order.cause = StopCause::kPreempted;
  order.notice_s = notice_s;
  return encode_order(order);
}

TEST(Verdict, PrecedesTheFirstSignal) {
  FakeJob job;
  supervise(script_spec(), &job);
  EXPECT_EQ(job.signals, "stopping6@60000 15@60000 9@90000 ");
}

// The script exits after the shepherd's last routine poll.
TEST(Verdict, IsExitedIfTheScriptHasEndedBeforeTheOrderIsRead) {
  class LateJob : public FakeJob {
    std::string read_orders() override {
      end = ProcessEnd();
      return FakeJob::read_orders();
    }
  } job;
  job.script[1000] = [&] { job.orders = preemption(0); };
  supervise(script_spec(), &job);
  EXPECT_EQ(job.signals, "");
  EXPECT_EQ(job.outcome, "COMPLETED");
}

TEST(Verdict, ASuccessIsLostIfAShutdownMayHaveSignalledTheScriptToo) {
  for (const bool guard_died : {false, true}) {
    FakeJob job;
    job.script[1000] = [&] {
      job.end = ProcessEnd();
      job.wakeup.terminate = true;
      job.wakeup.guard_died = guard_died;
    };
    supervise(script_spec(), &job);
    EXPECT_EQ(job.outcome, guard_died ? "COMPLETED" : "LOST");
  }
}

TEST(Verdict, PrecedesTheKillOfAnExpeditedJobAtAShutdown) {
  ShepherdSpec spec = leased_spec();
  spec.job.by_verdict = true;
  AttemptLog log;
  log.lease_ms = 2000;
  spec.job.attempts = log;
  FakeJob job;
  job.script[1000] = [&] { job.wakeup.terminate = true; };
  supervise(spec, &job);
  EXPECT_EQ(job.signals,
            absl::StrCat("stopping", static_cast<int>(StopCause::kHostLost), "@1000 9@1000 "));
}

TEST(Verdict, FollowsARequestFromSrunButNotAQuestion) {
  for (const StopKind kind : {StopKind::kHostLost, StopKind::kTimeLimit}) {
    FakeJob job;
    job.script[1000] = [&] { job.wakeup.request = stream::StopRequest(); };
    job.script[2000] = [&] { job.wakeup.request = {kind, "n2"}; };
    job.script[3000] = [&] { job.end = ProcessEnd(); };
    supervise(script_spec(), &job);
    EXPECT_EQ(job.answers, (std::vector{StopKind::kNone, kind}));
    EXPECT_EQ(job.outcome, kind == StopKind::kHostLost ? "LOST" : "TIMEOUT");
  }
}

TEST(Verdict, AStepOfAScriptKeepsOnlyItsOwnLimitUntilItsJobIsOutOfTime) {
  for (const uint32_t own_limit_s : {0U, 90U}) {
    ShepherdSpec spec = step_spec(own_limit_s);
    spec.job.by_verdict = true;
    spec.job.spec.warn_signal = 10;
    spec.job.spec.warn_before_s = 20;
    FakeJob job;
    job.lease.confirmed_ms = 200'000;  // its worker stays in contact
    job.script[200'000] = [&] { job.orders = "earliest 0\nlimit 60\n"; };
    supervise(spec, &job);
    EXPECT_EQ(job.signals,
              own_limit_s != 0 ? "10@40000 15@90000 9@120000 " : "10@40000 15@200000 9@230000 ");
    EXPECT_EQ(job.outcome, "TIMEOUT");
  }
}

// A script's step with an inherited limit of 60 s, whose worker has no contact from `silent_ms`
// until it gives these orders after 200 s.
std::string signals_of_step_in_outage(xce::Launch launch, int64_t silent_ms, const char* orders) {
  ShepherdSpec spec = step_spec(0);
  spec.job.by_verdict = true;
  JobOptions options;
  options.launch = launch;
  spec.job.spec.options = std::move(options);
  FakeJob job;
  job.logs_sigcont = true;
  job.lease.confirmed_ms = silent_ms;
  job.script[200'000] = [&] {
    job.orders = orders;
    job.lease.confirmed_ms = 1'000'000;
  };
  job.script[300'000] = [&] { job.end = ProcessEnd{}; };
  supervise(spec, &job);
  return job.signals + job.outcome;
}

TEST(Verdict, AStepWithoutTasksPausesPastItsJobsLimitUntilItsWorkerHasContact) {
  const xce::Launch program = xce::Launch::kProgram;
  EXPECT_EQ(signals_of_step_in_outage(program, 5000, "limit 600\n"),
            "19@60000 18@200000 COMPLETED");
  EXPECT_EQ(signals_of_step_in_outage(program, 55'000, "limit 600\n"),
            "19@65000 18@200000 COMPLETED");
  EXPECT_EQ(signals_of_step_in_outage(program, 5000, "earliest 0\nlimit 60\n"),
            "19@60000 18@200000 15@200000 18@200000 9@230000 TIMEOUT");
  EXPECT_EQ(signals_of_step_in_outage(xce::Launch::kTasks, 5000, "limit 600\n"), "COMPLETED");
}

TEST(Verdict, ANoticeDelaysTheSignalsUntilItsEndOrAnotherOrder) {
  for (const uint32_t second_notice_s : {25U, 0U}) {
    FakeJob job;
    job.script[1000] = [&] { job.orders = preemption(25); };
    job.script[9000] = [&] { job.orders = preemption(second_notice_s); };
    supervise(script_spec(), &job);
    EXPECT_EQ(job.signals, second_notice_s != 0 ? "notice2@1000 stopping2@26000 15@26000 9@56000 "
                                                : "notice2@1000 stopping2@9000 15@9000 9@39000 ");
  }
}

TEST(Verdict, AJobStaysPreemptedIfItReachesItsLimitInItsNotice) {
  FakeJob job;
  job.script[1000] = [&] { job.orders = preemption(100); };
  supervise(script_spec(), &job);
  EXPECT_EQ(job.outcome, "KILLED");
  EXPECT_EQ(job.now_ms, 90'000);
}

TEST(Verdict, AJobThatExitsInItsNoticeKeepsItsResultUnlessItWasSignalled) {
  for (const xce::Launch launch : {xce::Launch::kProgram, xce::Launch::kTasks}) {
    ShepherdSpec spec = script_spec();
    JobOptions options;
    options.launch = launch;
    spec.job.spec.options = options;
    FakeJob job;
    job.script[1000] = [&] { job.orders = preemption(100); };
    job.script[2000] = [&] { job.end = ProcessEnd(); };
    supervise(spec, &job);
    EXPECT_EQ(job.outcome, launch == xce::Launch::kTasks ? "KILLED" : "COMPLETED");
  }
}

StopKind mark_after(const ShepherdSpec& spec, const std::string& orders, bool shutdown = false) {
  FakeJob job;
  job.script[1000] = [&] {
    job.orders = orders;
    job.wakeup.terminate = shutdown;
  };
  supervise(spec, &job);
  return job.mark;
}

TEST(Verdict, AStepsMarkSaysWhetherItsJobMustStop) {
  EXPECT_EQ(mark_after(step_spec(0), ""), StopKind::kOther);
  EXPECT_EQ(mark_after(step_spec(60), ""), StopKind::kOther);
  EXPECT_EQ(mark_after(step_spec(0), "kill 0\n"), StopKind::kOther);
  EXPECT_EQ(mark_after(step_spec(0), "", /*shutdown=*/true), StopKind::kHostLost);
  EXPECT_EQ(mark_after(step_spec(0, /*no_kill=*/true), "", /*shutdown=*/true), StopKind::kOther);
}

// A job with a limit of 60 s and a warning 10 s before it, whose lease is renewed after 100 s.
void run_through_outage(FakeJob* job, const std::string& orders_before_renewal = "") {
  ShepherdSpec spec = leased_spec();
  spec.job.spec.time_limit_s = 60;
  spec.job.spec.warn_signal = 12;
  spec.job.spec.warn_before_s = 10;
  job->logs_sigcont = true;
  job->script[kExpiryMs + 100'000] = [=] {
    job->orders = orders_before_renewal;
    job->lease.until_ms = INT32_MAX;
  };
  job->script[200'000] = [=] { job->orders = "kill 9\n"; };
  supervise(spec, job);
}

TEST(Shepherding, ExpiredLeasePausesTheJobAndItsTimeLimit) {
  FakeJob job;
  run_through_outage(&job);
  EXPECT_TRUE(absl::StartsWith(job.signals, "19@30000 18@130000 12@150000 15@160000 "))
      << job.signals;
  EXPECT_EQ(job.lease_paused_s, 100u);
  EXPECT_EQ(job.outcome, "TIMEOUT");
}

TEST(Shepherding, EndOfAPauseSparesProcessesThatWereStoppedBefore) {
  FakeJob job;
  run_through_outage(&job);
  EXPECT_TRUE(job.spared_stopped);
}

TEST(Shepherding, EndOfAPauseSparesNothingThatTheGuardMayHaveStopped) {
  FakeJob job;
  job.note_takes_ms = kShepherdFirstMs;
  run_through_outage(&job);
  EXPECT_TRUE(absl::StartsWith(job.signals, "19@30100 18@130000 ")) << job.signals;
  EXPECT_FALSE(job.spared_stopped);
}

TEST(Shepherding, JobThatIsResumedDuringAPauseContinuesEntirely) {
  FakeJob job;
  job.script[1000] = [&job] { job.orders = "suspend\n"; };
  run_through_outage(&job, "resume\n");
  EXPECT_TRUE(absl::StartsWith(job.signals, "19@1000 19@30000 18@130000 ")) << job.signals;
  EXPECT_FALSE(job.spared_stopped);
}

TEST(Shepherding, PausedAttemptThatWasGivenUpNeverContinues) {
  FakeJob job;
  run_through_outage(&job, "cause 4 1 n1\nkill 0\n");
  EXPECT_EQ(job.signals, "19@30000 9@130000 ");
}

TEST(Shepherding, PausedJobThatWasCancelledContinuesForItsGracePeriod) {
  FakeJob job;
  run_through_outage(&job, "cause 1 0 \nkill 0\n");
  EXPECT_TRUE(absl::StartsWith(job.signals, "19@30000 15@130000 18@130000 9@")) << job.signals;
}

TEST(Shepherding, SignalsForAPausedJobWaitUntilItContinues) {
  FakeJob job;
  job.script[129'000] = [&] { job.orders = "kill 10 1 0\nkill 10 2 0\nkill 19 3 0\n"; };
  run_through_outage(&job);
  EXPECT_TRUE(absl::StartsWith(job.signals, "19@30000 18@130000 10@130000 10@130100 19@130200 "))
      << job.signals;
}

TEST(Shepherding, PauseInsideAnAdministratorsSuspensionIsNotCountedTwice) {
  FakeJob job;
  job.script[1000] = [&] { job.orders = limit_order({0, true}) + "suspend\n"; };
  run_through_outage(&job);
  EXPECT_EQ(job.signals, "19@1000 19@30000 9@200000 ");
  EXPECT_EQ(job.lease_paused_s, 0u);
}

TEST(Shepherding, ThawedAttemptIsPausedBeforeAnythingElseThatIsDue) {
  const std::map<std::string, std::function<void(FakeJob*)>> cases = {
      {"19@50000 9@60000 ", [](FakeJob* /*job*/) {}},
      {"19@50000 9@50000 ", [](FakeJob* job) { job->orders = "cause 4 1 n1\nkill 0\n"; }},
      {"19@50000 10@60000 9@60000 ", [](FakeJob* job) { job->orders = "kill 10 1 0\n"; }},
  };
  ShepherdSpec spec = leased_spec();
  spec.job.spec.time_limit_s = 20;
  spec.job.spec.warn_signal = 12;
  for (const auto& each : cases) {
    FakeJob job;
    job.logs_sigcont = true;
    freeze_until(50'000, &job, [&] { each.second(&job); });
    job.script[60'000] = [&] { job.orders = "kill 9\n"; };
    supervise(spec, &job);
    EXPECT_EQ(job.signals, each.first);
  }
}

TEST(Shepherding, ShutdownDoesNotContinueAPausedJob) {
  FakeJob job;
  job.logs_sigcont = true;
  job.script[50'000] = [&] { job.wakeup.terminate = true; };
  supervise(leased_spec(), &job);
  EXPECT_EQ(job.signals, "19@30000 9@50000 ");
  EXPECT_EQ(job.outcome, "LOST");
}

TEST(Shepherding, JobThatEndedBeforeAKillKeepsItsResult) {
  FakeJob job;
  job.script[1000] = [&] {
    job.end.emplace();
    job.orders = "kill 0\n";
  };
  supervise({}, &job);
  EXPECT_EQ(job.outcome, "COMPLETED");
}

TEST(Shepherding, StepThatWasExitingAtAKillKeepsItsResult) {
  ShepherdSpec spec;
  spec.job.spec.step = std::make_shared<const Step>();
  JobOptions options;
  options.launch = xce::Launch::kTasks;
  spec.job.spec.options = options;
  for (const bool was_exiting : {false, true}) {
    FakeJob job;
    if (was_exiting) job.end_at_sigkill = {0, 0};
    job.script[1000] = [&job] { job.orders = "kill 9\n"; };
    supervise(spec, &job);
    EXPECT_EQ(job.signals, "9@1000 ");
    EXPECT_EQ(job.outcome, was_exiting ? "COMPLETED" : "KILLED");
  }
}

TEST(Shepherding, BriefJobsStartAndResultAreNotDelayed) {
  FakeJob job;
  job.script[2] = [&] { job.end.emplace(); };
  supervise({}, &job);
  EXPECT_EQ(job.files, "start@0 exit@2 sync@2 ");
}

TEST(Shepherding, DoesNotSyncWhileTheJobRuns) {
  FakeJob job;
  job.script[1000] = [&] { job.orders = "suspend\n"; };
  job.script[2000] = [&] { job.orders = "kill 9\n"; };
  supervise({}, &job);
  EXPECT_EQ(job.files, "start@0 change@1000 exit@2000 sync@2000 ");
}

TEST(Shepherding, DoesNotWaitForAWriteWhileItKeepsATimeLimit) {
  FakeJob job;
  ShepherdSpec spec;
  spec.job.spec.time_limit_s = 3;
  job.script[1000] = [&] { job.orders = "suspend\n"; };
  job.script[2000] = [&] { job.orders = "resume\n"; };
  supervise(spec, &job);
  EXPECT_EQ(job.files, "background@0 background@1000 background@2000 exit@33000 sync@33000 ");
}

ShepherdSpec warned_spec(uint32_t limit_s) {
  ShepherdSpec spec;
  spec.job.spec.time_limit_s = limit_s;
  spec.job.spec.warn_signal = 12;
  spec.job.spec.warn_before_s = 10;
  return spec;
}

TEST(Shepherding, ProgramThatStartsInsideTheWarningPeriodGetsNoWarning) {
  FakeJob job;
  job.script[1000] = [&] { job.orders = "limit 10\n"; };  // as a restarted worker repeats it
  supervise(warned_spec(10), &job);
  EXPECT_EQ(job.signals, "15@10000 9@40000 ");
}

TEST(Shepherding, SignalsThatArriveTogetherAreSentApartAndBeforeAStop) {
  FakeJob job;
  job.script[1000] = [&] { job.orders = "kill 12 1 0\nkill 10 2 0\nkill 10 3 0\nkill 1 4 0\n"; };
  job.script[1250] = [&] { job.orders = "kill 9\n"; };
  supervise(ShepherdSpec(), &job);
  EXPECT_EQ(job.signals, "12@1000 10@1100 10@1200 1@1250 9@1250 ");
}

TEST(Shepherding, SignalNumbersBeginAgainAfterEachRestore) {
  FakeJob job;
  job.script[1000] = [&] { job.orders = "kill 10 5 0 70\nkill 12 1 0 80\nkill 12 1 0 80\n"; };
  job.script[2000] = [&] { job.orders = "kill 9\n"; };
  supervise(ShepherdSpec(), &job);
  EXPECT_EQ(job.signals, "10@1000 12@1100 9@2000 ");
}

TEST(Shepherding, PauseThatARestoreHasForgottenStillExtendsTheLimit) {
  FakeJob job;
  job.script[1000] = [&] { job.orders = "limit 0 10 0 1\n"; };
  job.script[31'000] = [&] { job.orders = "limit 10 10 0 0 1\n"; };
  supervise(warned_spec(10), &job);
  EXPECT_EQ(job.signals, "15@40000 9@70000 ");
}

// The signals of a job with a limit of 10 s, which is raised to 30 s.
std::string signals_after_raised_limit(const std::string& later_orders) {
  FakeJob job;
  job.script[1000] = [&] { job.orders = "limit 30\n" + later_orders; };
  ShepherdSpec spec;
  spec.job.spec.time_limit_s = 10;
  supervise(spec, &job);
  return job.signals;
}

TEST(Shepherding, ARestoreDoesNotShortenTheLimit) {
  const std::string restored = "limit 10 10 0 0 70\n";
  EXPECT_EQ(signals_after_raised_limit(restored + restored), "15@30000 9@60000 ");
  EXPECT_EQ(signals_after_raised_limit(restored + "limit 10 10 0 0 80\n"), "15@30000 9@60000 ");
}

TEST(Shepherding, AUserCanShortenTheLimitAfterARestore) {
  EXPECT_EQ(signals_after_raised_limit("limit 20 20 0 0 70\n"), "15@20000 9@50000 ");
  EXPECT_EQ(signals_after_raised_limit("limit 30 30 0 0 70\nlimit 10 10 0 0 70\n"),
            "15@10000 9@40000 ");
}

TEST(Shepherding, ShortenedLimitWarnsAtOnce) {
  FakeJob job;
  job.script[1000] = [&] { job.orders = "limit 10\n"; };
  supervise(warned_spec(60), &job);
  EXPECT_EQ(job.signals, "12@1000 15@10000 9@40000 ");
}

TEST(Shepherding, MarksOnlyTheSignalsThatTheStepsGetToo) {
  FakeJob job;
  job.script[1000] = [&] { job.orders = "kill 10 1 0\nkill 10 2 1\nlimit 10\n"; };
  supervise(warned_spec(60), &job);
  EXPECT_EQ(job.signals, "10@1000 12@1000 10@1100 15@10000 9@40000 ");
  EXPECT_EQ(job.marked, 1);
}

TEST(Shepherding, OnlyASlurmScriptFailsIfAUsersSignalKillsIt) {
  const auto outcome = [](bool slurm, const char* order) {
    ShepherdSpec spec;
    JobOptions options;
    options.slurm = slurm;
    spec.job.spec.options = options;
    FakeJob job;
    job.script[1000] = [&] { job.orders = order; };
    job.script[2000] = [&] { job.end = {128 + kSigTerm, kSigTerm}; };
    supervise(spec, &job);
    return job.outcome;
  };
  for (const char* const order : {"kill 15 1 0\n", "kill 15 1 1\n"}) {
    EXPECT_EQ(outcome(true, order), "FAILED");
    EXPECT_EQ(outcome(false, order), "KILLED");
  }
  EXPECT_EQ(outcome(true, "kill 0\n"), "KILLED");
}

TEST(Guarding, PausesTheJobOfAShepherdThatWaitsForADisk) {
  FakeJob job;
  guard_shepherd(leased_spec(), &job, job);
  EXPECT_EQ(job.signals, "19@30100 ");
}

TEST(Guarding, PausesAnExpeditedJobWhenItsShortLeaseExpires) {
  ShepherdSpec spec = leased_spec();
  AttemptLog log;
  log.lease_ms = 1000;
  spec.job.attempts = log;
  FakeJob job;
  guard_shepherd(spec, &job, job);
  EXPECT_EQ(job.signals, "19@1100 ");
}

}  // namespace
}  // namespace xce::worker
