// Real shepherds: leases, limits where no control group can be made, full disks, marks.
#include <gtest/gtest.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <cstdlib>
#include <fstream>
#include <set>
#include <thread>

#include "worker/shepherd/shepherd_testutil.h"

namespace xce::worker {
namespace {

// ---- the lease of jobs that are requeued when their host is lost

TEST_F(ShepherdTest, ALeasedJobPausesWithItsWholeTreeUntilTheLeaseIsRenewed) {
  spec_.job.spec.requeue = true;
  script("#!/bin/sh\nsetsid -w sh -c 'echo $$ > deep; until [ -e go ]; do sleep 0.05; done'\n");
  ASSERT_TRUE(write_lease(data_, {boot_ms() + 60000}));
  launch();
  ASSERT_TRUE(eventually([&] { return pid_in("deep") > 0; }));
  ASSERT_TRUE(write_lease(data_, {boot_ms()}));  // no order comes: the worker may be dead
  ASSERT_TRUE(eventually([&] { return has_stopped_process(pid_in("deep")); }));
  std::ofstream(work_ + "/go") << "";
  ASSERT_TRUE(write_lease(data_, {boot_ms() + 60000}));
  EXPECT_EQ(ended().outcome, "COMPLETED");
}

TEST_F(ShepherdTest, ARenewedLeaseKeepsItsJobs) {
  spec_.job.spec.requeue = true;
  spec_.args = {"/bin/sleep", "1"};
  const int64_t begin = boot_ms();
  ASSERT_TRUE(write_lease(data_, {begin + 400, 0}));
  launch();
  while (!status().exit.has_value() && boot_ms() - begin < 10000) {
    ASSERT_TRUE(write_lease(data_, {boot_ms() + 400, 0}));
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  EXPECT_EQ(ended().outcome, "COMPLETED");
}

TEST_F(ShepherdTest, WithoutALeaseALeasedJobDoesNotStart) {
  spec_.job.spec.requeue = true;
  script("#!/bin/sh\ntouch ran\n");
  launch();
  ASSERT_TRUE(eventually([&] { return has_stopped_process(pid_); }));
  order("cause 4 1 n1\nkill 0");
  EXPECT_EQ(ended().outcome, "KILLED");
  EXPECT_FALSE(status().started);
  EXPECT_FALSE(exists("ran"));
}

// ---- files that cannot be opened at once

TEST_F(ShepherdTest, AJobWhoseOutputHangsHasItsTimeLimit) {
  mkfifo((work_ + "/pipe").c_str(), 0600);  // nobody reads it
  spec_.args = {"touch", "ran"};
  spec_.job.spec.stdout_path = "pipe";
  spec_.job.spec.time_limit_s = 1;
  const StatusExit exit = run();
  EXPECT_EQ(exit.outcome, "TIMEOUT");
  EXPECT_NE(exit.message.text().find("FIFO"), std::string::npos) << exit.message;
  EXPECT_FALSE(status().started);
  EXPECT_FALSE(exists("ran"));
}

TEST_F(ShepherdTest, AJobWhoseOutputHangsCanBeKilled) {
  mkfifo((work_ + "/pipe").c_str(), 0600);
  spec_.args = {"touch", "ran"};
  spec_.job.spec.stderr_path = "pipe";
  launch();
  ASSERT_TRUE(eventually([&] { return exists("xce-17.out"); }));
  order("kill 0");
  EXPECT_EQ(ended().outcome, "KILLED");
  EXPECT_FALSE(exists("ran"));
}

TEST_F(ShepherdTest, AJobThatWasKilledBeforeItsForkLeavesItsOutputFileAlone) {
  std::ofstream(work_ + "/out") << "of another job\n";
  spec_.args = {"touch", "ran"};
  spec_.job.spec.stdout_path = "out";
  const int control = open((job_dir_ + "/control").c_str(), O_RDWR | O_CLOEXEC);  // keeps the order
  order("kill 9");
  EXPECT_EQ(run().outcome, "KILLED");
  close(control);
  EXPECT_FALSE(exists("ran"));
  EXPECT_EQ(output("out"), "of another job\n");
}

TEST_F(ShepherdTest, AJobWhoseOutputOpensAfterItsLeaseNeverStarts) {
  mkfifo((work_ + "/pipe").c_str(), 0600);
  std::ofstream(work_ + "/err") << "of the second attempt\n";
  spec_.args = {"touch", "ran"};
  spec_.job.spec.stdout_path = "pipe";
  spec_.job.spec.stderr_path = "err";
  spec_.job.spec.requeue = true;
  ASSERT_TRUE(write_lease(data_, {boot_ms() + 300, 0}));
  launch();
  ASSERT_TRUE(eventually([&] { return !descendants(pid_).empty(); }));
  std::this_thread::sleep_for(std::chrono::milliseconds(200));
  kill(descendants(pid_).front(), SIGSTOP);  // its shepherd: it would pause the job
  std::this_thread::sleep_for(std::chrono::milliseconds(200));
  const int reader = open((work_ + "/pipe").c_str(), O_RDONLY | O_NONBLOCK);
  std::this_thread::sleep_for(std::chrono::milliseconds(100));
  kill(descendants(pid_).front(), SIGCONT);
  order("cause 4 1 n1\nkill 0");
  EXPECT_EQ(ended().outcome, "KILLED");
  EXPECT_FALSE(exists("ran"));
  EXPECT_FALSE(status().started);
  EXPECT_EQ(output("err"), "of the second attempt\n") << "and leaves what is there";
  close(reader);
}

// ---- the guard of jobs with a lease

class Guarded : public ShepherdTest {
 protected:
  // Starts a script with a child program, each in a session of its own, and finds the shepherd.
  void start() {
    spec_.job.spec.requeue = true;
    script(
        "#!/bin/sh\nsetsid sh -c 'trap \"\" TERM; echo $$ > deep; while :; do sleep 0.05; done' &\n"
        "trap '' TERM\nwhile :; do sleep 0.05; done\n");
    ASSERT_TRUE(write_lease(data_, {boot_ms() + 60000, 0}));
    launch();
    job_ = started().pid;
    ASSERT_TRUE(eventually([&] { return pid_in("deep") > 0; }));
    for (const pid_t pid : descendants(pid_)) {
      if (read_small_file("/proc/" + std::to_string(pid) + "/comm") == "xce-job-17\n")
        shepherd_ = pid;
    }
    ASSERT_GT(shepherd_, 0);
  }
  bool all_ended() {
    return eventually([&] { return start_ticks(job_) == 0 && start_ticks(pid_in("deep")) == 0; });
  }
  pid_t job_ = 0, shepherd_ = 0;
};

TEST_F(Guarded, TheWholeJobEndsWhenItsShepherdIsKilled) {
  start();
  kill(shepherd_, SIGKILL);
  EXPECT_TRUE(all_ended()) << "also what the script had started";
  EXPECT_EQ(waitpid(pid_, nullptr, 0), pid_);
  pid_ = 0;
  EXPECT_FALSE(status().exit) << "the worker says that it is lost";
}

TEST_F(Guarded, TheWholeJobEndsWhenItsGuardIsKilled) {
  start();
  kill(pid_, SIGKILL);
  waitpid(pid_, nullptr, 0);
  pid_ = 0;
  EXPECT_TRUE(all_ended());
  ASSERT_TRUE(eventually([&] { return status().exit.has_value(); }));
  EXPECT_EQ(status().exit->outcome, "LOST");
}

TEST_F(Guarded, PausesTheWholeJobOfAShepherdThatIsStoppedBeyondTheLease) {
  start();
  kill(shepherd_, SIGSTOP);
  ASSERT_TRUE(write_lease(data_, {boot_ms(), 0}));
  EXPECT_TRUE(
      eventually([&] { return has_stopped_process(job_) && has_stopped_process(pid_in("deep")); }));
  order("kill 9");
  kill(shepherd_, SIGCONT);
  EXPECT_TRUE(all_ended());
}

TEST_F(Guarded, IsNotFoundByTheNameOfTheOthers) {
  start();
  const std::string line = read_small_file("/proc/" + std::to_string(pid_) + "/cmdline");
  EXPECT_EQ(line.substr(0, line.find('\0')), "xce-guard-17");
  order("kill 9");
  EXPECT_EQ(ended().outcome, "KILLED");
}

TEST_F(ShepherdTest, AJobThatDidNotAskNeedsNoLease) {
  spec_.args = {"/bin/true"};
  ASSERT_TRUE(write_lease(data_, {boot_ms() - 1000, 0}));
  EXPECT_EQ(run().outcome, "COMPLETED");
}

// ---- limits where no control group can be made

TEST_F(ShepherdTest, ThePeakAddsUpTheProcessesOfAJobWithoutALimit) {
  script(
      "#!/bin/sh\nhog() { head -c 60M /dev/zero | tail -c 60M | (sleep 2.5; cat) >/dev/null; }\n"
      "hog & hog & wait\n");
  EXPECT_GT(run().peak_memory_kb, 90u * 1024);
}

TEST_F(ShepherdTest, MemoryOfTheWholeJobIsLimitedByLooking) {
  // Two processes of 60 MiB each, of which none alone is over.
  script(
      "#!/bin/sh\nhog() { head -c 60M /dev/zero | tail -c 60M | (sleep 60; cat) >/dev/null; }\n"
      "hog & hog & wait\n");
  spec_.job.spec.memory_mb = 90;
  const StatusExit exit = run();
  EXPECT_EQ(exit.outcome, "FAILED");
  EXPECT_NE(exit.message.text().find("90 MiB of memory"), std::string::npos) << exit.message;
  EXPECT_GT(exit.peak_memory_kb, 90u * 1024);
}

TEST_F(ShepherdTest, TheNumberOfProcessesIsLimitedByLooking) {
  script("#!/bin/sh\nfor i in 1 2 3 4 5 6 7 8; do sleep 60 & done\nwait\n");
  spec_.max_processes = 5;
  const StatusExit exit = run();
  EXPECT_EQ(exit.outcome, "FAILED");
  EXPECT_NE(exit.message.text().find("exceeded this host's limit of 5 processes"),
            std::string::npos)
      << exit.message;
}

TEST_F(ShepherdTest, WithinItsLimitsAJobIsLeftAlone) {
  script("#!/bin/sh\nsleep 1.2 & sleep 1.2; wait\n");
  spec_.job.spec.memory_mb = 100;
  spec_.max_processes = 10;
  EXPECT_EQ(run().outcome, "COMPLETED");
}

// ---- output

TEST_F(ShepherdTest, OutputPatterns) {
  spec_.job.array_id = 12;
  spec_.job.array_index = 5;
  spec_.job.spec.name = "a/b";
  spec_.args = {"echo", "hi"};
  spec_.job.spec.stdout_path = "%A-%a-%j-%x-%u-%%-%z";
  run();
  EXPECT_EQ(output("12-5-17-a_b-ann-%-%z"), "hi\n");
}

TEST_F(ShepherdTest, OutputOnAFullDeviceFailsTheJob) {
  spec_.args = {"/bin/echo", "hi"};
  spec_.job.spec.stdout_path = "/dev/full";
  spec_.job.spec.stderr_path = "err";
  const StatusExit exit = run();
  EXPECT_EQ(exit.outcome, "FAILED");
  EXPECT_NE(output("err").find("No space left"), std::string::npos);
}

TEST_F(ShepherdTest, AFullDiskUnderItsOutputFailsAJobAndNoOther) {
  const std::string small = work_ + "/small";
  mkdir(small.c_str(), 0755);
  if (unshare(CLONE_NEWNS) != 0 || mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0 ||
      mount("none", small.c_str(), "tmpfs", 0, "size=64k") != 0)
    GTEST_SKIP() << "no file system can be mounted here";
  script("#!/bin/sh\nfor i in 1 2 3 4; do head -c 50000 /dev/zero; done\n");
  spec_.job.spec.stdout_path = small + "/out";
  const StatusExit exit = run();
  EXPECT_EQ(exit.outcome, "FAILED");
  EXPECT_NE(exit.message.text().find("cannot write " + small + "/out: No space left"),
            std::string::npos)
      << exit.message;
  // Another job of this host, meanwhile.
  unlink((job_dir_ + "/status").c_str());
  spec_.job.spec.stdout_path = "elsewhere";
  script("#!/bin/sh\nhead -c 200000 /dev/zero\n");
  EXPECT_EQ(run().outcome, "COMPLETED");
  umount2(small.c_str(), MNT_DETACH);
}

// ---- whose processes these are

TEST_F(ShepherdTest, ProcessesOfAJobAreFoundByTheirMark) {
  script("#!/bin/sh\nsetsid sh -c 'echo $$ > deep; exec sleep 60' &\nsleep 60\n");
  launch();
  const pid_t job = started().pid;
  ASSERT_TRUE(eventually([&] { return pid_in("deep") > 0; }));
  std::set<pid_t> found;
  ASSERT_TRUE(eventually([&] {
    for (const MarkedProcess& each : marked_processes(data_))
      if (each.job_dir_name == "17.1") found.insert(each.pid);
    return found.count(job) != 0 && found.count(pid_in("deep")) != 0;
  }));
  EXPECT_TRUE(marked_processes(data_ + "x").empty());
  order("kill 9");
  ended();
  EXPECT_TRUE(marked_processes(data_).empty());
}

}  // namespace
}  // namespace xce::worker
