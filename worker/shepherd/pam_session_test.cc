// Jobs in a PAM session, with a configuration of the test's own; only root can open one.
#include <gmock/gmock.h>

#include "worker/shepherd/job_cgroup.h"
#include "worker/common/polled_limits.h"
#include "worker/shepherd/shepherd_testutil.h"

namespace xce::worker {
namespace {

using ::testing::HasSubstr;

constexpr char kAccount[] = "auth required pam_permit.so\naccount required pam_permit.so\n";

class PamSession : public ShepherdTest {
 protected:
  // Others must be able to get there.
  std::string base_dir() const override { return "/tmp"; }
  void SetUp() override {
    ShepherdTest::SetUp();
    if (geteuid() != 0 || chown(work_.c_str(), 65534, 65534) != 0)
      GTEST_SKIP() << "only root can become another user, and only where there are others";
    if (access("/lib/x86_64-linux-gnu/security/pam_exec.so", F_OK) != 0 &&
        access("/lib/aarch64-linux-gnu/security/pam_exec.so", F_OK) != 0)
      GTEST_SKIP() << "PAM's modules are not installed";
    spec_.run_as = true;
    spec_.uid = spec_.gid = 65534;
    spec_.groups = {65534};
    spec_.pam_user = "nobody";
    spec_.pam_service = data_ + "/xce";
    spec_.env = {"PATH=/usr/bin:/bin", "SITE=submitted"};
    ASSERT_EQ(chmod(data_.c_str(), 0711), 0);
    ASSERT_EQ(chmod(job_dir_.c_str(), 0711), 0);
  }

  void configure(const std::string& lines) {
    std::ofstream(spec_.pam_service) << kAccount << lines;
  }
  void job(const std::string& text) {
    script("#!/bin/sh\n" + text);
    ASSERT_EQ(chown((job_dir_ + "/script").c_str(), 65534, 65534), 0);
  }
  // A line of PAM that runs these commands as root, at the session's opening or closing.
  std::string runs(const std::string& type, const std::string& commands) {
    const std::string path = data_ + "/" + type;
    std::ofstream(path) << "#!/bin/sh\n" << commands << "\n";
    chmod(path.c_str(), 0700);
    return "session required pam_exec.so type=" + type + " " + path + "\n";
  }
};

TEST_F(PamSession, ItsLimitsAndVariablesAreTheJobs) {
  std::ofstream(data_ + "/limits") << "nobody - nofile 123\nnobody - nproc unlimited\n";
  std::ofstream(data_ + "/variables") << "SITE=here\nPATH=/nowhere\nXCE_JOB_ID=1\n";
  configure("session required pam_limits.so conf=" + data_ + "/limits\n" +
            "session required pam_env.so conffile=/dev/null envfile=" + data_ + "/variables\n");
  job("ulimit -n; echo $(grep processes /proc/self/limits); echo $SITE $XCE_JOB_ID $PATH; "
      "id -u; umask; grep CapPrm /proc/self/status\n"
      "exit 7\n");
  spec_.job.spec.umask = kUmaskGiven | 027;
  spec_.max_processes = 5000;
  const StatusExit exit = run();
  EXPECT_EQ(exit.outcome, "FAILED");
  EXPECT_EQ(exit.exit_code, 7) << exit.message;
  const std::string threads = std::to_string(user_thread_limit(5000));
  EXPECT_EQ(output("xce-17.out"),
            "123\nMax processes " + threads + " " + threads + " processes\nhere 17 "
            "/usr/bin:/bin\n65534\n0027\nCapPrm:\t0000000000000000\n");
}

TEST_F(PamSession, ARefusalIsTold) {
  configure("session required pam_deny.so\n");
  job("true\n");
  const StatusExit exit = run();
  EXPECT_EQ(exit.outcome, "FAILED");
  EXPECT_THAT(exit.message.text(), HasSubstr("cannot open a PAM session for nobody on host n1"));
  EXPECT_THAT(exit.message.text(),
              HasSubstr("Cannot make/remove an entry for the specified session"));
  EXPECT_FALSE(exists("xce-17.out"));
}

TEST_F(PamSession, AModuleThatHangsKeepsNoJobFromItsEnd) {
  configure(runs("open_session", "trap '' TERM; while :; do sleep 0.01; done"));
  job("true\n");
  spec_.job.spec.time_limit_s = 1;
  const StatusExit exit = run();
  EXPECT_EQ(exit.outcome, "TIMEOUT");
  EXPECT_THAT(exit.message.text(), HasSubstr("a hung PAM module"));
}

TEST_F(PamSession, ItIsClosedAfterAJobThatHadToBeKilled) {
  configure("session required pam_permit.so\n" +
            runs("close_session", "sleep 0.1; echo $PAM_USER > " + work_ + "/closed"));
  job("trap '' TERM; echo > ready; while :; do sleep 0.01; done\n");
  launch();
  ASSERT_TRUE(eventually([&] { return exists("ready"); }));
  order("kill 0");
  const StatusExit exit = ended();
  EXPECT_EQ(exit.outcome, "KILLED");
  EXPECT_EQ(exit.exit_signal, SIGKILL);
  EXPECT_EQ(output("closed"), "nobody\n");
}

TEST_F(PamSession, AJobsEndIsToldAlsoWhenItsClosingHangs) {
  configure("session required pam_permit.so\n" + runs("close_session", "exec sleep 1000"));
  job("exit 3\n");
  EXPECT_EQ(run().exit_code, 3);  // after ten seconds
}

TEST_F(PamSession, OnlyTheJobIsInItsControlGroups) {
  spec_.cgroups = find_job_cgroups("");
  if (spec_.cgroups.empty()) GTEST_SKIP() << "no control groups can be made here";
  spec_.job.spec.memory_mb = 64;
  configure("session required pam_permit.so\n");
  job("grep -q job.17.1 /proc/self/cgroup || exit 1\n"
      "grep -q pam_session /proc/$PPID/cmdline || exit 2\n"
      "grep -q job.17.1 /proc/$PPID/cgroup && exit 3\nexit 0\n");
  EXPECT_EQ(run().exit_code, 0);
}

TEST_F(PamSession, SignalsReachTheJobAndItsOwnEndsIt) {
  configure("session required pam_permit.so\n");
  job("trap 'kill -SEGV $$' USR1; echo > ready; while :; do sleep 0.01; done\n");
  launch();
  ASSERT_TRUE(eventually([&] { return exists("ready"); }));
  order("kill " + std::to_string(SIGUSR1));
  const StatusExit exit = ended();
  EXPECT_EQ(exit.outcome, "FAILED");
  EXPECT_EQ(exit.exit_signal, SIGSEGV);
}

TEST_F(PamSession, ItsJobStillDiesWithTheShepherd) {
  configure("session required pam_permit.so\n");
  job("echo $$ > pid; while :; do sleep 0.01; done\n");
  launch();
  ASSERT_TRUE(eventually([&] { return pid_in("pid") > 0; }));
  kill(pid_, SIGKILL);
  waitpid(pid_, nullptr, 0);
  pid_ = 0;
  EXPECT_TRUE(eventually([&] { return start_ticks(pid_in("pid")) == 0; }));
}

}  // namespace
}  // namespace xce::worker
