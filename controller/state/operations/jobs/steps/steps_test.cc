// Commands that run inside running jobs.
#include "controller/state/operations/commands/submit.h"
#include "controller/state/testing/state_testutil.h"

namespace xce::state {
namespace {

constexpr uint32_t kSigkill = 9;

JobSpec a_step(JobId job, std::vector<std::string> hosts = {},
               std::vector<std::string> args = {"hostname"}) {
  JobSpec spec = a_job(std::move(args));
  spec.step = std::make_shared<const Step>(Step{job, std::move(hosts), 0, 0, 0});
  return spec;
}

// Job 1 of alice runs on n1 and n2.
struct TwoHosts : Cluster {
  explicit TwoHosts(JobSpec spec = a_job(), ClusterVersion version = since(kFirstVersion))
      : Cluster(version) {
    join_scheduler("s", 1);
    join_host("n1", 4);
    join_host("n2", 4);
    spec.nodes = 2;
    run(alice(), std::move(spec));
    dispatch(plan(1, {"n1", "n2"}, 2));
    notify("n1", {report("n1", NotifyKind::kStart, 1)});
  }
  std::string reports(const std::string& host, NotifyKind kind, JobId id,
                      JobState outcome = JobState::kCompleted, uint64_t instance = 1) {
    Report r = report(host, kind, id);
    r.outcome = outcome;
    return notify(host, {r}, instance);
  }
};

TEST(Steps, StartAtOnceWhereTheirJobRuns) {
  TwoHosts c;
  EXPECT_EQ(c.says(alice(), a_step(1)), "ok: job 2 STARTING @n1");
  EXPECT_EQ(c.says(alice(), a_step(1, {"n2"})), "ok: job 3 STARTING @n2");
  EXPECT_EQ(c.says(alice(), a_step(1, {"*"})), "ok: job 4 STARTING @n1, job 5 STARTING @n2");
  EXPECT_EQ(c.applied.results[0].job, 4u);
  EXPECT_EQ(c.applied.results[0].count, 2u);
  EXPECT_EQ(c.job(5).array_id, 4u);
  EXPECT_EQ(c.job(5).array_index, 1u);
  EXPECT_EQ(c.job(2).array_id, 0u);
  EXPECT_EQ(c.job(2).attempt, 1u);
  EXPECT_EQ(c.job(2).spec.name, "hostname");
  // They take nothing: their job holds it.
  EXPECT_EQ(c.state.hosts().at("n1").used_cpus, 2u);
  EXPECT_EQ(c.state.hosts().at("n1").running_jobs, 1u);
  EXPECT_EQ(c.reports("n2", NotifyKind::kStart, 3), "ok: job 3 RUNNING @n2, outbox n2 1");
  EXPECT_EQ(c.reports("n2", NotifyKind::kFinish, 3), "ok: job 3 COMPLETED, outbox n2 2");
}

TEST(Steps, StartAlthoughTheQueueIsFullAndHaveTheirOwnLimit) {
  for (const char* const whose : {"alice", "*"}) {
    TwoHosts c;
    c.upgrade_to(since(kVersion05));
    LimitControl three_jobs;
    three_jobs.user = whose;
    three_jobs.mask = 1;
    three_jobs.limits.jobs = 3;
    ASSERT_EQ(c.run(root(), three_jobs).status, 0);
    ASSERT_EQ(c.run(alice(), a_job()).status, 0);
    ASSERT_EQ(c.run(alice(), a_job()).status, 0);
    ASSERT_EQ(c.run(alice(), a_job()).status, E_XCE_BUSY);

    EXPECT_EQ(c.says(alice(), a_step(1, {"*"})), "ok: job 4 STARTING @n1, job 5 STARTING @n2");
    EXPECT_EQ(c.run(alice(), a_step(1, {"*"})).status, E_XCE_BUSY);
    EXPECT_NE(c.message().find(" 2 unfinished steps"), std::string::npos) << c.message();
    c.reports("n1", NotifyKind::kStart, 4);
    c.reports("n1", NotifyKind::kFinish, 4);
    EXPECT_EQ(c.run(alice(), a_step(1, {"*"})).status, 0);
  }
}

TEST(Steps, RunInTheirJobsContainerUnlessTheyNameOne) {
  const auto image = [](const char* name) {
    return [name](JobOptions& options) { options.container_image = name; };
  };
  JobSpec spec = Cluster::with(image("./job.sif"));
  spec.work_dir = "/work";
  TwoHosts c(spec);
  EXPECT_EQ(c.job(c.run(alice(), a_step(1)).job).spec.options->container_image, "/work/job.sif");
  const JobId own = c.run(alice(), c.with(image("/step.sif"), a_step(1))).job;
  EXPECT_EQ(c.job(own).spec.options->container_image, "/step.sif");
  EXPECT_EQ(c.run(alice(), c.with(image("--bind=/"), a_step(1))).status, E_XCE_INVALID);
}

TEST(Steps, ContainersAreRefusedWhileAHostWouldIgnoreThem) {
  TwoHosts c;
  Join old{Role::kWorker, c.state.hosts().at("n2").attrs, 2};
  old.host.version = "0.3.0";
  ASSERT_EQ(c.run(a_daemon(Role::kWorker, "n2"), old).status, 0);
  const JobSpec spec = c.with([](JobOptions& options) { options.container_image = "/a.sif"; });
  EXPECT_EQ(c.run(alice(), spec).message,
            "containers need release 0.4 on every host, but n2 runs 0.3.0");
}

TEST(Steps, AWorkerMaySubmitOnlyAnSshStepOnItsOwnHost) {
  TwoHosts c;
  const auto ssh = [](std::vector<std::string> hosts) {
    return Cluster::with([](JobOptions& options) { options.launch = Launch::kHold; },
                         a_step(1, std::move(hosts)));
  };
  TwoHosts old(a_job(), kSlurmVersion);
  EXPECT_EQ(old.run(a_daemon(Role::kWorker, "n2"), ssh({"n2"})).status, E_XCE_PERM);
  c.upgrade_to(since(kVersion04));
  EXPECT_EQ(c.says(a_daemon(Role::kWorker, "n2"), ssh({"n2"})), "ok: job 2 STARTING @n2");
  EXPECT_EQ(c.job(2).spec.user, "alice");
  for (const JobSpec& spec : {ssh({"n1"}), ssh({"n2", "n1"}), ssh({}), a_step(1, {"n2"}), a_job()})
    EXPECT_EQ(c.run(a_daemon(Role::kWorker, "n2"), spec).status, E_XCE_PERM);
  EXPECT_EQ(c.run(a_daemon(Role::kWorker, "*"), ssh({"*"})).status, E_XCE_PERM);
  EXPECT_EQ(c.run(a_daemon(Role::kWorker, "n3"), ssh({"n3"})).status, E_XCE_INVALID);
}

TEST(Steps, AreWhatTheirJobIs) {
  JobSpec spec = a_job();
  spec.user = "alice";
  spec.uid = 1001;
  spec.gid = 55;
  spec.work_dir = "/home/alice";
  spec.memory_mb = 0;
  spec.array = {7};
  auto body = std::make_shared<JobBody>(*spec.body);
  body->env = {"A=1", "B=2"};
  spec.body = body;
  TwoHosts c(spec);
  JobSpec step = a_step(1);
  step.uid = 1;
  step.queue = "nowhere";
  step.nodes = 9;
  step.exclusive = true;
  auto own = std::make_shared<JobBody>(*step.body);
  own->env = {"B=3"};
  step.body = own;
  EXPECT_EQ(c.says(root(), step), "ok: job 2 STARTING @n1");
  const JobSpec& made = c.job(2).spec;
  EXPECT_EQ(made.user, "alice");
  EXPECT_EQ(made.uid, 1001u);
  EXPECT_EQ(made.gid, 55u);
  EXPECT_EQ(made.queue, "default");
  EXPECT_EQ(made.nodes, 1u);
  EXPECT_FALSE(made.exclusive);
  EXPECT_EQ(made.cpus, 2u);
  EXPECT_EQ(made.work_dir, "/home/alice");
  EXPECT_EQ(made.body->env.list(), (std::vector<std::string>{"A=1", "B=3"}));
  EXPECT_EQ(made.body->args, (std::vector<std::string>{"hostname"}));
  EXPECT_EQ(made.step->hosts, (std::vector<std::string>{"n1", "n2"}));
  EXPECT_EQ(made.step->attempt, 1u);
  EXPECT_EQ(made.step->array_id, 1u);
  EXPECT_EQ(made.step->array_index, 7u);
}

TEST(Steps, TheirVariablesReplaceTheJobs) {
  JobSpec spec = a_job();
  auto body = std::make_shared<JobBody>(*spec.body);
  body->env = {"A=1", "AB=2", "odd", "C=3"};
  spec.body = body;
  TwoHosts c(spec);
  JobSpec step = a_step(1);
  auto own = std::make_shared<JobBody>(*step.body);
  own->env = {"A=4", "D=5", "word", "A=6"};
  step.body = own;
  EXPECT_EQ(c.says(alice(), step), "ok: job 2 STARTING @n1");
  EXPECT_EQ(c.job(2).spec.body->env.list(),
            (std::vector<std::string>{"AB=2", "odd", "C=3", "D=5", "word", "A=6"}));
}

// Each is within the limits, but what comes of both could not be read back.
TEST(Steps, TheEnvironmentIsWithinALimitToo) {
  const auto env_of = [](const std::string& prefix) {
    std::vector<std::string> env;
    for (size_t i = 0; i < kMaxTexts; ++i) env.push_back(prefix + std::to_string(i) + "=");
    return env;
  };
  JobSpec spec = a_job();
  auto body = std::make_shared<JobBody>(*spec.body);
  body->env = env_of("A");
  spec.body = body;
  TwoHosts c(spec);
  JobSpec step = a_step(1);
  auto own = std::make_shared<JobBody>(*step.body);
  own->env = env_of("B");
  step.body = own;
  EXPECT_EQ(c.says(alice(), step), "INVALID: ");
  EXPECT_EQ(c.state.check_invariants(), std::vector<std::string>{});
}

TEST(Steps, AreRefusedWithAReason) {
  TwoHosts c;
  EXPECT_EQ(c.says(bob(), a_step(1)), "PERM: ");
  EXPECT_EQ(c.message(),
            "job 1 belongs to alice: only its owner or an administrator may run a command in it");
  EXPECT_EQ(c.says(alice(), a_step(9)), "NOENT: ");
  EXPECT_EQ(c.message(), "there is no job 9; commands run only in running jobs");
  EXPECT_EQ(c.says(alice(), a_step(1, {"n3"})), "INVALID: ");
  EXPECT_EQ(c.message(), "job 1 does not run on host 'n3', but on n1, n2");
  EXPECT_EQ(c.says(alice(), a_step(1, {}, {})), "INVALID: ");
  c.run(alice(), a_job());
  EXPECT_EQ(c.says(alice(), a_step(2)), "INVALID: ");
  EXPECT_EQ(c.message(), "job 2 is PENDING: commands can be started only within RUNNING jobs");
  c.run(alice(), a_step(1));
  EXPECT_EQ(c.says(alice(), a_step(3)), "INVALID: ");
  EXPECT_EQ(c.message(), "job 3 is itself a step of job 1; use that job instead");
  EXPECT_EQ(c.control(alice(), JobAction::kRequeue, {3}), "INVALID: ");
  c.run(controller(), HostLost{"n2"});
  EXPECT_EQ(c.says(alice(), a_step(1, {"*"})), "BUSY: ");
  EXPECT_EQ(c.message(), "host n2 of job 1 does not answer now: try again later");
  c.control(alice(), JobAction::kKill, {1});
  // From 0.6, the job records that its stop has cost it a step.
  EXPECT_EQ(c.says(alice(), a_step(1)),
            c.state.version() >= kVersion06 ? "INVALID: job 1 RUNNING to-kill @n1 @n2"
                                            : "INVALID: ");
  EXPECT_EQ(c.message(), "job 1 is being killed: commands can be started only within RUNNING jobs");
}

TEST(Steps, ASubmissionMadeTwiceIsOneAlsoWhenTheJobHasEnded) {
  TwoHosts c;
  JobSpec step = a_step(1);
  step.submit_key = "k";
  step.body_hash = 5;
  EXPECT_EQ(c.says(alice(), step), "ok: job 2 STARTING @n1");
  c.reports("n1", NotifyKind::kFinish, 2);
  c.reports("n1", NotifyKind::kFinish, 1);
  for (const Identity& who : {alice(), root()}) {
    EXPECT_EQ(c.says(who, step), "DUP: ");
    EXPECT_EQ(c.applied.results[0].job, 2u);
    EXPECT_TRUE(c.applied.results[0].existing);
  }
  EXPECT_EQ(c.says(bob(), step), "PERM: ");
}

TEST(Steps, EndWithTheirJob) {
  TwoHosts c;
  c.run(alice(), a_step(1, {"*"}));
  c.reports("n2", NotifyKind::kStart, 3);
  EXPECT_EQ(c.reports("n1", NotifyKind::kFinish, 1),
            "ok: host n1 UP 0/4, host n2 UP 0/4, job 1 COMPLETED, job 2 STARTING to-kill @n1, "
            "job 3 RUNNING to-kill @n2, outbox n1 2");
  EXPECT_EQ(c.job(3).kill_signal, kSigkill);
  EXPECT_EQ(c.control(root(), JobAction::kKill, {1}), "ok: ");
  HostControl remove{HostAction::kRemove, "n2", ""};
  EXPECT_EQ(c.says(root(), remove), "BUSY: ");
  EXPECT_EQ(c.reports("n2", NotifyKind::kFinish, 3, JobState::kKilled),
            "ok: job 3 KILLED, outbox n2 2");
  EXPECT_EQ(c.job(3).reason, "ended with its job 1");
  EXPECT_EQ(c.says(root(), remove), "ok: host n2 gone");
}

TEST(Steps, FollowWhatIsDoneToTheirJob) {
  TwoHosts c;
  c.run(alice(), a_step(1));
  EXPECT_EQ(c.control(alice(), JobAction::kSuspend, {1}),
            "ok: job 1 RUNNING to-suspend @n1 @n2, job 2 STARTING to-suspend @n1");
  EXPECT_EQ(c.control(alice(), JobAction::kResume, {1}),
            "ok: job 1 RUNNING @n1 @n2, job 2 STARTING @n1");
  // A signal reaches the steps too. In 0.2, it was for the job's own processes, and ended them.
  EXPECT_EQ(c.control(alice(), JobAction::kKill, {1}, 10),
            c.state.version() >= kSlurmVersion ? "ok: job 1 RUNNING @n1 @n2, job 2 STARTING @n1"
                                               : "ok: job 1 RUNNING to-kill @n1 @n2");
  EXPECT_EQ(c.control(alice(), JobAction::kKill, {1}),
            "ok: job 1 RUNNING to-kill @n1 @n2, job 2 STARTING to-kill @n1");
  EXPECT_EQ(c.job(2).kill_signal, 0u);
}

TEST(Steps, HaveWhatIsLeftOfTheTimeLimit) {
  JobSpec spec = a_job();
  spec.time_limit_s = 100;
  TwoHosts c(spec);
  c.time_ms += 30000;
  c.run(alice(), a_step(1));
  EXPECT_EQ(c.job(2).spec.time_limit_s, 70u);
  JobSpec shorter = a_step(1);
  shorter.time_limit_s = 5;
  c.run(alice(), shorter);
  EXPECT_EQ(c.job(3).spec.time_limit_s, 5u);
  JobControl more;
  more.ids = {1};
  more.action = JobAction::kModify;
  more.modify_mask = 2;
  more.modify.time_limit_s = 200;
  EXPECT_EQ(c.says(root(), more),
            "ok: job 1 RUNNING @n1 @n2, job 2 STARTING @n1, job 3 STARTING @n1");
  EXPECT_EQ(c.job(2).spec.time_limit_s, 170u);
}

TEST(Steps, KeepTheirOwnShorterLimitWhenThatOfTheJobChanges) {
  JobSpec spec = a_job();
  spec.time_limit_s = 100;
  TwoHosts c(spec);
  c.upgrade_to(since(kVersion06));
  const auto add_step = [&c](uint32_t limit_s) {
    JobSpec asked = a_step(1, {"*"});
    Step step = *asked.step;
    step.own_time_limit_s = 7;  // only the controllers set this
    asked.step = std::make_shared<const Step>(step);
    asked.time_limit_s = limit_s;
    return c.run(alice(), asked).job;
  };
  const auto set_limit = [&c](JobId id, uint32_t limit_s) {
    JobControl control{{id}, JobAction::kModify};
    control.modify_mask = bit_of(JobChange::time_limit_s);
    control.modify.time_limit_s = limit_s;
    EXPECT_EQ(c.run(root(), control).message, "");
  };
  const JobId steps[] = {add_step(0), add_step(50), add_step(150), add_step(50)};
  set_limit(steps[3], 40);
  const auto limits_under = [&](uint32_t job_limit_s) {
    set_limit(1, job_limit_s);
    std::vector<uint32_t> limits_s;
    for (const JobId id : steps) limits_s.push_back(c.job(id).spec.time_limit_s);
    return limits_s;
  };
  EXPECT_EQ(limits_under(30), (std::vector<uint32_t>{30, 30, 30, 30}));
  EXPECT_EQ(limits_under(200), (std::vector<uint32_t>{200, 50, 150, 40}));
  EXPECT_EQ(limits_under(0), (std::vector<uint32_t>{0, 50, 150, 40}));
  EXPECT_EQ(c.state.check_invariants(), std::vector<std::string>{});
}

// Two attempts of a job never run at once, not even a part of one.
TEST(Steps, AJobWaitsForThemBeforeItRunsAgain) {
  TwoHosts c;
  c.run(alice(), a_step(1, {"n2"}));
  c.control(alice(), JobAction::kRequeue, {1});
  c.run(controller(), HostLost{"n2"});  // otherwise the job keeps its hosts for the grace period
  c.reports("n1", NotifyKind::kFinish, 1, JobState::kKilled);
  EXPECT_EQ(c.job(1).state, JobState::kHeld);
  EXPECT_EQ(c.job(2).desired, Desired::kKill);
  EXPECT_EQ(c.job(1).reason,
            "waits until what its last attempt started in it (xce run --job) has ended");
  EXPECT_EQ(c.control(alice(), JobAction::kRelease, {1}), "INVALID: ");
  EXPECT_EQ(c.reports("n2", NotifyKind::kFail, 2, JobState::kKilled),
            "ok: host n2 UP 0/4, job 1 PENDING, job 2 KILLED, outbox n2 1");
  EXPECT_EQ(c.dispatch(c.plan(1, {"n1", "n2"})),
            "ok: host n1 UP 1/4, host n2 UP 1/4, job 1 STARTING @n1 @n2");
}

TEST(Steps, OfALostHostAreLostAndNotStartedAgain) {
  JobSpec spec = a_job();
  spec.requeue = true;
  Cluster c;
  c.lease_ms = 1000;
  c.join_scheduler("s", 1);
  c.join_host("n1", 4, 1000, 1, {}, 7);
  c.join_host("n2", 4, 1000, 1, {}, 8);
  spec.nodes = 2;
  c.run(alice(), spec);
  c.dispatch(c.plan(1, {"n1", "n2"}));
  c.notify("n1", {c.report("n1", NotifyKind::kStart, 1)});
  c.run(alice(), a_step(1, {"n2"}));
  EXPECT_TRUE(c.job(2).spec.requeue);  // it has a lease, as its job
  c.run(controller(), HostLost{"n2"});
  // From 0.4, the loss of any host stops the attempt.
  EXPECT_EQ(c.says(controller(), HostControl{HostAction::kGiveUp, "n2", ""}),
            c.state.version() >= kVersion04
                ? "ok: host n2 GONE 1/4, job 1 RUNNING to-kill @n1 @n2, job 2 LOST"
                : "ok: host n2 GONE 1/4, job 2 LOST");
  EXPECT_EQ(c.job(1).state, JobState::kRunning);
}

TEST(Steps, KilledWithTheirJobOnAHostThatIsAway) {
  TwoHosts c;
  c.run(alice(), a_step(1));
  c.run(controller(), HostLost{"n1"});
  c.run(controller(), HostLost{"n2"});
  EXPECT_EQ(c.control(alice(), JobAction::kKill, {1}),
            "ok: host n1 UNREACHABLE 0/4, host n2 UNREACHABLE 0/4, job 1 KILLED, job 2 KILLED");
}

TEST(Steps, OneThatItsHostCannotStartFails) {
  TwoHosts c;
  c.run(alice(), a_step(1));
  Report r = c.report("n1", NotifyKind::kFail, 2);
  r.outcome = JobState::kPending;
  r.message = "host n1 could not start it: disk full";
  EXPECT_EQ(c.notify("n1", {r}), "ok: job 2 FAILED, outbox n1 2");
  EXPECT_EQ(c.job(2).reason, "host n1 could not start it: disk full");
}

TEST(Steps, AreKeptOutOfExclusiveCounts) {
  JobSpec spec = a_job();
  spec.exclusive = true;
  TwoHosts c(spec);
  EXPECT_EQ(c.says(alice(), a_step(1, {"*"})), "ok: job 2 STARTING @n1, job 3 STARTING @n2");
  EXPECT_EQ(c.state.check_invariants(), std::vector<std::string>{});
}

// A step with tasks on the first hosts of its job, and a share of their processors.
JobSpec tasks_of(JobId job, StepShare share, std::vector<uint32_t> tasks,
                 std::vector<std::string> hosts = {}) {
  JobSpec spec = a_job({"a.out"});
  Step step{job, std::move(hosts)};
  step.tasks = std::move(tasks);
  step.share = share;
  spec.step = std::make_shared<const Step>(std::move(step));
  return spec;
}

TEST(StepsWithShares, WaitUntilOthersHaveGivenBackTheirProcessors) {
  TwoHosts c;  // with 2 processors on each host
  c.upgrade_to(since(kSlurmVersion));
  EXPECT_EQ(c.says(alice(), tasks_of(1, StepShare::kExact, {1})), "ok: job 2 STARTING @n1");
  EXPECT_EQ(c.says(alice(), tasks_of(1, StepShare::kExact, {1})), "ok: job 3 STARTING @n1");
  EXPECT_EQ(c.says(alice(), tasks_of(1, StepShare::kWhole, {1})), "ok: job 4 PENDING");
  EXPECT_EQ(c.job(4).why, Why::kResources);
  EXPECT_EQ(c.says(alice(), tasks_of(1, StepShare::kExact, {1}, {"n2"})), "ok: job 5 STARTING @n2");
  EXPECT_EQ(c.says(alice(), a_step(1)),
            "ok: job 6 STARTING @n1");  // has no share, and waits for none
  c.reports("n1", NotifyKind::kStart, 2);
  EXPECT_EQ(c.reports("n1", NotifyKind::kFinish, 2), "ok: job 2 COMPLETED, outbox n1 3");
  c.reports("n1", NotifyKind::kStart, 3);
  EXPECT_EQ(c.reports("n1", NotifyKind::kFinish, 3),
            "ok: job 3 COMPLETED, job 4 STARTING @n1, outbox n1 5");
  EXPECT_EQ(c.job(4).allocs[0].cpus, 2u);
  EXPECT_EQ(c.job(4).why, Why::kNone);
}

TEST(StepsWithShares, OneThatNeverWaitsLearnsTheFreeCpus) {
  TwoHosts c;
  c.upgrade_to(since(kVersion08));
  const auto at_once = [&c](std::vector<uint32_t> tasks, std::vector<std::string> hosts) {
    JobSpec spec = tasks_of(1, StepShare::kExact, std::move(tasks), std::move(hosts));
    Step step = *spec.step;
    step.never_waits = true;
    spec.step = std::make_shared<const Step>(std::move(step));
    return c.run(alice(), spec);
  };
  const JobId first = at_once({2}, {"n2"}).job;
  EXPECT_EQ(c.job(first).state, JobState::kStarting);
  EXPECT_FALSE(c.job(first).spec.step->never_waits);
  EXPECT_EQ(
      at_once({1, 1}, {"n1", "n2"}).message,
      "the step does not fit beside the other steps of job 1; the free CPUs per host are 2,0");
  EXPECT_EQ(c.job(at_once({2}, {"n1"}).job).spec.step->number, 1U);
}

TEST(StepsWithShares, StartOnAllTheirHostsTogether) {
  TwoHosts c;
  c.upgrade_to(since(kSlurmVersion));
  c.run(alice(), tasks_of(1, StepShare::kExact, {2}, {"n2"}));
  EXPECT_EQ(c.says(alice(), tasks_of(1, StepShare::kExact, {2, 1}, {"n2", "n1"})),
            "ok: job 3 PENDING, job 4 PENDING");
  EXPECT_EQ(c.job(3).spec.step->tasks, (std::vector<uint32_t>{1, 2}));
  EXPECT_EQ(c.job(3).spec.step->number, 1u);
  c.reports("n2", NotifyKind::kStart, 2);
  EXPECT_EQ(c.reports("n2", NotifyKind::kFinish, 2),
            "ok: job 2 COMPLETED, job 3 STARTING @n1, job 4 STARTING @n2, outbox n2 2");
  EXPECT_EQ(c.job(3).allocs[0].tasks, 1u);
  EXPECT_EQ(c.job(4).allocs[0].tasks, 2u);
}

TEST(StepsWithShares, AreRefusedWhenTheirJobCouldNeverHoldThem) {
  TwoHosts c;
  c.upgrade_to(since(kSlurmVersion));
  EXPECT_EQ(c.says(alice(), tasks_of(1, StepShare::kExact, {3})), "INVALID: ");
  EXPECT_EQ(c.applied.results[0].why, Why::kBadResources);
  EXPECT_EQ(c.says(alice(), tasks_of(1, StepShare::kNone, {1, 1})), "INVALID: ");
  EXPECT_EQ(c.applied.results[0].why, Why::kBadNodes);
}

TEST(StepsWithShares, WaitForTheirHostToComeBack) {
  TwoHosts c;
  c.upgrade_to(since(kSlurmVersion));
  c.run(alice(), tasks_of(1, StepShare::kWhole, {1}, {"n2"}));
  c.run(alice(), tasks_of(1, StepShare::kWhole, {1}, {"n2"}));
  c.run(controller(), HostLost{"n2"});
  c.control(alice(), JobAction::kKill, {2});  // at once: nobody else can end it
  EXPECT_EQ(c.job(2).state, JobState::kKilled);
  EXPECT_EQ(c.job(3).state, JobState::kPending);
  c.notify("n2", {});
  EXPECT_EQ(c.job(3).state, JobState::kStarting);
}

TEST(StepsWithShares, ThatWaitNeitherAreHeldNorScheduledAndEndWithTheirJob) {
  TwoHosts c;
  c.upgrade_to(since(kSlurmVersion));
  c.run(alice(), tasks_of(1, StepShare::kWhole, {1}));
  c.run(alice(), tasks_of(1, StepShare::kWhole, {1}));
  EXPECT_EQ(c.control(alice(), JobAction::kHold, {3}), "INVALID: ");
  EXPECT_EQ(c.dispatch(c.plan(3, {"n1"})), "INVALID: ");
  EXPECT_EQ(c.reports("n1", NotifyKind::kFinish, 1),
            "ok: host n1 UP 0/4, host n2 UP 0/4, job 1 COMPLETED, job 2 STARTING to-kill @n1, "
            "job 3 KILLED, outbox n1 2");
}

}  // namespace
}  // namespace xce::state
