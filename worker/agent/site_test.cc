// The site's prolog, epilog and health check around jobs.
#include "worker/agent/site.h"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fstream>
#include <optional>

#include "worker/agent/agent_testutil.h"

namespace xce::worker {
namespace {

class SiteTest : public AgentTest {
 protected:
  // A program of the site that tells $log what it does.
  std::string program(const std::string& name, const std::string& script) {
    const std::string path = data_ + "/" + name;
    std::ofstream(path) << "#!/bin/sh\ncd " << data_ << "\n" << script << "\n";
    chmod(path.c_str(), 0700);
    return path;
  }
  void start_with(const std::string& prolog, const std::string& epilog) {
    site_.prolog = program("prolog", prolog);
    site_.epilog = program("epilog", epilog);
    restart();
    // A join drops the launches that wait for their prologs, which then run again.
    ASSERT_TRUE(eventually([&] { return daemon_->connector.joined(); }));
  }
  // Whether a failing epilog is reported for a job whose prolog has not begun.
  bool reports_lone_epilog(const std::string& prolog, bool restarts) {
    const Site::Settings settings{prolog, program("epilog", "exit 1")};
    const std::string dir = data_ + "/alone";
    const Key job{17, 1};
    ShepherdSpec spec;
    spec.job.id = job.job;
    spec.job.attempt = job.attempt;
    mkdir(dir.c_str(), 0700);
    std::optional<Site> site(std::in_place, settings, dir);
    site->restore();
    site->describe(job, spec);
    site->owe_epilog(job);
    if (restarts) {
      EXPECT_EQ(site.emplace(settings, dir).restore().size(), 1U);
    }
    site->leave(job);
    EXPECT_TRUE(eventually([&] { return !site->owes_epilog(job); }));
    return !site->take_failures().empty();
  }
  std::string log() const { return read_small_file(data_ + "/log"); }
  bool log_becomes(const std::string& text) {
    return eventually([&] { return log() == text; });
  }
};

TEST_F(SiteTest, APrologComesBeforeTheJobAndAnEpilogAfterIt) {
  start_with("echo prolog $SLURM_JOB_ID $XCE_JOB_ID $SLURMD_NODENAME $SECRET >> log",
             "echo epilog $SLURM_JOB_ID >> log");
  daemon_->link.dispatch(17, 1, {"sh", "-c", "echo job >> log"}, data_, true, false, [](Job* job) {
    auto body = std::make_shared<JobBody>(*job->spec.body);
    body->env = SharedTexts({"SECRET=x"});
    job->spec.body = body;
  });
  EXPECT_TRUE(reaches(17, JobState::kCompleted));
  EXPECT_TRUE(log_becomes("prolog 17 17 n1\njob\nepilog 17\n")) << log();
  EXPECT_TRUE(eventually([&] { return rmdir((data_ + "/site").c_str()) == 0; })) << "all is done";
}

TEST_F(SiteTest, AnEpilogMayFailIfTheHostsPrologHasNotRun) {
  for (const bool restarts : {false, true}) {
    EXPECT_FALSE(reports_lone_epilog(program("prolog", ""), restarts));
    EXPECT_TRUE(reports_lone_epilog("", restarts));
  }
}

TEST_F(SiteTest, APrologThatHangsIsEnded) {
  site_.limit_ms = 300;
  start_with("sleep 1000", "");
  daemon_->link.dispatch(17, 1, {"true"}, data_);
  ASSERT_TRUE(reaches(17, JobState::kPending));
  EXPECT_NE(message(17).find("timed out"), std::string::npos) << message(17);
}

// One child leaves the session, and the other drops the environment and the process group.
constexpr char kStartChildren[] =
    "setsid sleep 1000 & a=$!; env -i timeout 1000 sleep 1000 & echo $a $! > new; mv new children";

bool any_runs(const std::string& file) {
  std::ifstream in(file);
  for (pid_t pid = 0; in >> pid;)
    if (start_ticks(pid) != 0) return true;
  return false;
}

TEST_F(SiteTest, APrologThatIsKilledLeavesNoProcess) {
  start_with(std::string(kStartChildren) + "; kill -9 $$", "");
  daemon_->link.dispatch(17, 1, {"true"}, data_);
  ASSERT_TRUE(reaches(17, JobState::kPending));
  ASSERT_NE(read_small_file(data_ + "/children"), "");
  EXPECT_FALSE(any_runs(data_ + "/children"));
}

TEST_F(SiteTest, ARestartedWorkerFirstKillsTheProcessesOfAnInterruptedEpilog) {
  start_with("", std::string("[ -e children ] && exit; ") + kStartChildren + "; wait");
  daemon_->link.dispatch(17, 1, {"true"}, data_);
  ASSERT_TRUE(eventually([&] { return any_runs(data_ + "/children"); }));
  restart();
  EXPECT_FALSE(any_runs(data_ + "/children"));
}

TEST_F(SiteTest, AJobInItsPrologContinuesAfterARestore) {
  start_with("echo prolog >> log; while [ ! -e go ]; do sleep 0.01; done", "");
  daemon_->link.dispatch(17, 1, {"sh", "-c", "echo job >> log"}, data_);
  ASSERT_TRUE(log_becomes("prolog\n"));
  with_cluster([&] {
    cluster_.cluster_id = 78;
    cluster_.name_owner = 5;
    Job& job = cluster_.jobs[17];
    job.state = JobState::kRunning;
    job.modify_index = cluster_.index += 1000;
    AttemptLog attempts = job.attempts;
    attempts.restored_ms = 1;
    job.attempts = std::move(attempts);
  });
  daemon_->link.reconnect(true);
  ASSERT_TRUE(eventually([&] { return joins() >= 2 && daemon_->connector.joined(); }));
  touch("go");
  EXPECT_TRUE(reaches(17, JobState::kCompleted)) << message(17);
}

TEST_F(SiteTest, AJobThatIsKilledDuringItsPrologDoesNotStart) {
  start_with("echo prolog >> log; while [ ! -e go ]; do sleep 0.01; done", "echo epilog >> log");
  daemon_->link.dispatch(17, 1, {"sh", "-c", "echo job >> log"}, data_);
  ASSERT_TRUE(log_becomes("prolog\n"));
  daemon_->link.wish(17, Desired::kKill);
  EXPECT_TRUE(reaches(17, JobState::kKilled));
  touch("go");
  EXPECT_TRUE(log_becomes("prolog\nepilog\n")) << log();
}

TEST_F(SiteTest, AWorkerThatEndsDuringAPrologRunsItAgain) {
  start_with("echo prolog >> log; while [ ! -e go ]; do sleep 0.01; done", "echo epilog >> log");
  daemon_->link.dispatch(17, 1, {"sh", "-c", "echo job >> log"}, data_);
  ASSERT_TRUE(log_becomes("prolog\n"));
  restart();
  // It does not know yet whether the job is still its own.
  ASSERT_TRUE(log_becomes("prolog\nepilog\nprolog\n")) << log();
  touch("go");
  EXPECT_TRUE(reaches(17, JobState::kCompleted));
  EXPECT_TRUE(log_becomes("prolog\nepilog\nprolog\njob\nepilog\n")) << log();
}

TEST_F(SiteTest, TheEpilogOfAJobThatEndsWhileNoWorkerRunsComesLater) {
  start_with("echo prolog >> log", "echo epilog >> log");
  daemon_->link.dispatch(17, 1, until("stop"), data_);
  ASSERT_TRUE(reaches(17, JobState::kRunning));
  daemon_.reset();
  touch("stop");
  ASSERT_TRUE(eventually([&] {
    return JobStore(data_, "n1", {}).read_status({17, 1}).exit.has_value();
  }));
  EXPECT_EQ(log(), "prolog\n");
  start();
  EXPECT_TRUE(log_becomes("prolog\nepilog\n")) << log();
}

TEST_F(SiteTest, APrologGetsTheNameOfTheCluster) {
  site_.cluster_name = [] { return "lab"; };
  start_with("echo $SLURM_CLUSTER_NAME >> log", "");
  daemon_->link.dispatch(17, 1, {"true"}, data_);
  EXPECT_TRUE(log_becomes("lab\n")) << log();
}

TEST_F(SiteTest, AnEpilogThatARestartInterruptsStillGetsTheExitCode) {
  start_with("", "echo $SLURM_SCRIPT_CONTEXT $SLURM_JOB_EXIT_CODE $SLURM_JOB_EXIT_CODE2 >> log; "
                 "while [ ! -e go ]; do sleep 0.01; done");
  daemon_->link.dispatch(17, 1, {"sh", "-c", "exit 3"}, data_);
  ASSERT_TRUE(log_becomes("epilog_slurmd 768 3:0\n")) << log();
  ASSERT_TRUE(reaches(17, JobState::kFailed));
  restart();
  EXPECT_TRUE(log_becomes("epilog_slurmd 768 3:0\nepilog_slurmd 768 3:0\n")) << log();
  touch("go");
  EXPECT_TRUE(eventually([&] { return rmdir((data_ + "/site").c_str()) == 0; }));
}

// Job 17 runs its script on n0. Here are two steps of it.
TEST_F(SiteTest, OnAnotherHostAPrologComesBeforeTheFirstStepAndAnEpilogAfterTheJob) {
  start_with("echo prolog $SLURM_JOB_ID >> log", "echo epilog $SLURM_JOB_ID >> log");
  const auto in_17 = [](Job* job) {
    job->spec.step = std::make_shared<const Step>(Step{17, {"n0", "n1"}, 1, 0, 0});
  };
  const auto on_both = [](Job* job) { job->allocs = {{"n0", 1, 0, {}}, {"n1", 1, 0, {}}}; };
  daemon_->link.dispatch(17, 1, {"true"}, data_, true, false, on_both);
  daemon_->link.dispatch(18, 1, {"sh", "-c", "echo step >> log"}, data_, true, false, in_17);
  EXPECT_TRUE(reaches(18, JobState::kCompleted));
  restart();
  daemon_->link.dispatch(19, 1, {"sh", "-c", "echo step >> log"}, data_, true, false, in_17);
  EXPECT_TRUE(reaches(19, JobState::kCompleted));
  EXPECT_EQ(log(), "prolog 17\nstep\nstep\n");
  with_cluster([&] { cluster_.jobs[17].state = JobState::kCompleted; });
  daemon_->link.reconnect(true);
  EXPECT_TRUE(log_becomes("prolog 17\nstep\nstep\nepilog 17\n")) << log();
}

TEST_F(SiteTest, AfterARebootThePrologRunsAgainBeforeTheNextStep) {
  start_with("echo prolog >> log", "echo epilog >> log");
  const auto in_17 = [](Job* job) {
    job->spec.step = std::make_shared<const Step>(Step{17, {"n0", "n1"}, 1, 0, 0});
  };
  const auto on_both = [](Job* job) { job->allocs = {{"n0", 1, 0, {}}, {"n1", 1, 0, {}}}; };
  daemon_->link.dispatch(17, 1, {"true"}, data_, true, false, on_both);
  for (const JobId step : {18, 19, 20}) {
    daemon_->link.dispatch(step, 1, {"sh", "-c", "echo step >> log"}, data_, true, false, in_17);
    ASSERT_TRUE(reaches(step, JobState::kCompleted));
    site_.boot_id = "second boot";
    restart();
    ASSERT_TRUE(eventually([&] { return daemon_->connector.joined(); }));
  }
  EXPECT_EQ(log(), "prolog\nstep\nprolog\nstep\nstep\n");
}

TEST_F(SiteTest, AHostThatFailsItsHealthCheckIsDrainedUntilItPasses) {
  site_.health_check = program("check", "[ ! -e sick ] || { echo fan is broken; exit 1; }");
  site_.check_every_ms = 20;
  touch("sick");
  restart();
  ASSERT_TRUE(eventually([&] { return told_fault().find("fan is broken") != std::string::npos; }))
      << told_fault();
  unlink((data_ + "/sick").c_str());
  ASSERT_TRUE(eventually([&] { return told_fault().empty(); })) << told_fault();
  daemon_->link.dispatch(17, 1, {"true"}, data_);
  EXPECT_TRUE(reaches(17, JobState::kCompleted));
}

}  // namespace
}  // namespace xce::worker
