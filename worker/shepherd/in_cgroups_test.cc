// Jobs in the kernel's own control groups: version 1 as this machine has it, and a version 2
// hierarchy mounted for the test alone. Where the machine has bound memory, pids and cpu to version
// 1, the one of version 2 limits nothing, but membership, nesting and cgroup.kill are the kernel's;
// the files that set limits are tested in job_cgroup_test.cc.
#include <linux/magic.h>
#include <sys/resource.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "worker/gpu/gpus.h"
#include "worker/shepherd/job_cgroup.h"
#include "worker/shepherd/shepherd_testutil.h"

namespace xce::worker {
namespace {

class InCgroups : public ShepherdTest {
 protected:
  void TearDown() override {
    if (pid_ > 0) {
      kill(pid_, SIGTERM);
      waitpid(pid_, nullptr, 0);
      pid_ = 0;
    }
    if (!parent_.empty()) rmdir(parent_.c_str());
    if (!mount_.empty()) umount2(mount_.c_str(), MNT_DETACH);  // before the scratch is removed
    ShepherdTest::TearDown();
  }
  // A version 2 group to make groups in; false: this machine does not let us.
  bool version_two() {
    mount_ = data_ + "/cgroup2";
    mkdir(mount_.c_str(), 0755);
    if (unshare(CLONE_NEWNS) != 0 ||
        mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0 ||
        mount("none", mount_.c_str(), "cgroup2", 0, nullptr) != 0)
      return false;
    const std::string parent = mount_ + "/xce-test." + std::to_string(getpid());
    if (mkdir(parent.c_str(), 0755) != 0) return false;
    parent_ = parent;
    return true;
  }
  // A process in the group that sleeps, with a child of a session of its own.
  static pid_t sleeper(const JobCgroup& group) {
    const pid_t pid = fork();
    if (pid != 0) return pid;
    for (const std::string& file : group.procs_files()) std::ofstream(file) << "0" << std::flush;
    if (fork() == 0) setsid();
    for (;;) pause();
  }
  static bool killed(pid_t pid) {
    int status = 0;
    return waitpid(pid, &status, 0) == pid && WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL;
  }
  bool there(const std::string& group) const {
    return access((parent_ + "/" + group).c_str(), F_OK) == 0;
  }
  bool there_is(const std::string& begin) const {
    for (const auto& entry : std::filesystem::directory_iterator(parent_))
      if (entry.path().filename().string().rfind(begin, 0) == 0) return true;
    return false;
  }

  std::string mount_, parent_;
};

TEST_F(InCgroups, AStepsGroupIsInItsJobsAndGoesFirst) {
  if (!version_two()) GTEST_SKIP() << "no version 2 hierarchy can be mounted here";
  {
    const CgroupLimits limits{64, 1, 100};
    JobCgroup job({parent_}, "job.17.1", "", limits);
    pid_t of_step = 0;
    {
      JobCgroup step({parent_}, "job.17.1", "step.18.1", limits);
      of_step = sleeper(step);
      EXPECT_TRUE(eventually([&] { return step.members().size() == 2; }));
    }
    EXPECT_TRUE(there("job.17.1/step.18.1")) << "processes are in it";
    JobCgroup step({parent_}, "job.17.1", "step.18.1", limits);
    const pid_t of_job = sleeper(job);
    EXPECT_TRUE(eventually([&] { return job.members().size() == 2; })) << "the step's are its own";
    step.kill_all();
    EXPECT_TRUE(killed(of_step));
    EXPECT_TRUE(eventually([&] { return step.members().empty(); }));
    EXPECT_EQ(job.members().size(), 2u) << "its job goes on";
    of_step = sleeper(step);
    EXPECT_TRUE(eventually([&] { return step.members().size() == 2; }));
    job.kill_all();
    EXPECT_TRUE(killed(of_step)) << "the whole job is killed";
    EXPECT_TRUE(killed(of_job));
    EXPECT_TRUE(eventually([&] { return job.members().empty() && step.members().empty(); }));
  }
  EXPECT_TRUE(eventually([&] { return !there("job.17.1"); }));
}

TEST_F(InCgroups, AJobOfVersionTwoIsKilledWithAllThatLeftItsTree) {
  if (!version_two()) GTEST_SKIP() << "no version 2 hierarchy can be mounted here";
  spec_.cgroups = {parent_};
  spec_.job.spec.memory_mb = 64;
  script(
      "#!/bin/sh\ncat /proc/self/cgroup > groups\n"
      "setsid sh -c 'trap \"\" TERM; echo $$ > deep; while :; do sleep 0.05; done' &\n"
      "trap '' TERM\nwhile :; do sleep 0.05; done\n");
  spec_.job.spec.time_limit_s = 1;
  launch();
  ASSERT_TRUE(eventually([&] { return pid_in("deep") > 0; }));
  const pid_t deep = pid_in("deep");
  EXPECT_NE(output("groups").find("/job.17.1."), std::string::npos) << output("groups");
  const StatusExit exit = ended();
  EXPECT_EQ(exit.outcome, "TIMEOUT");
  EXPECT_EQ(start_ticks(deep), 0u);
  EXPECT_TRUE(eventually([&] { return !there_is("job.17.1."); }));
}

TEST_F(InCgroups, AStepRunsInItsJobsGroup) {
  if (!version_two()) GTEST_SKIP() << "no version 2 hierarchy can be mounted here";
  spec_.cgroups = {parent_};
  spec_.job.spec.memory_mb = 64;
  spec_.job.spec.step = std::make_shared<const Step>(Step{9, {"n1"}, 3, 0, 0});
  script("#!/bin/sh\ncat /proc/self/cgroup\n");
  EXPECT_EQ(run().outcome, "COMPLETED");
  EXPECT_NE(output("xce-17.out").find("/step.17.1\n"), std::string::npos) << output("xce-17.out");
  EXPECT_TRUE(eventually([&] { return !there_is("job.9.3."); }));
}

// Device 195:200 stands for a gpu: opening it says that there is none, unless a rule forbids it.
TEST_F(InCgroups, TheKernelClosesGpusOfOthers) {
  const std::string gpu = work_ + "/nvidia200";
  if (mknod(gpu.c_str(), S_IFCHR | 0666, makedev(195, 200)) != 0)
    GTEST_SKIP() << "no device can be made here";
  EXPECT_EQ(rules_against_gpus({}, work_), std::vector<std::string>{"c 195:200 rwm"});
  ShepherdSpec owner;
  owner.gpu_devices = {"nvidia200"};
  EXPECT_TRUE(rules_against_gpus(owner, work_).empty());
  const CgroupLimits limits{0, 0, 0, rules_against_gpus({}, work_)};
  JobCgroup group(find_job_cgroups(""), "test." + std::to_string(getpid()), "", limits);
  if (!group.rules_devices()) GTEST_SKIP() << "no device rules of version 1 here";
  const auto error_in = [&](const std::vector<std::string>& groups) {
    const pid_t pid = fork();
    if (pid == 0) {
      for (const std::string& file : groups) std::ofstream(file) << "0" << std::flush;
      _exit(open(gpu.c_str(), O_RDWR) < 0 ? errno : 0);
    }
    int status = 0;
    waitpid(pid, &status, 0);
    return WEXITSTATUS(status);
  };
  EXPECT_NE(error_in({}), EPERM);
  EXPECT_EQ(error_in(group.procs_files()), EPERM);

  // What is closed to one step stays open to the job's other steps.
  const std::string job = "test.steps." + std::to_string(getpid());
  const JobCgroup closed(find_job_cgroups(""), job, "step.1.1", limits);
  const JobCgroup other(find_job_cgroups(""), job, "step.2.1", {0, 0, 0, {"c 195:201 rwm"}});
  EXPECT_EQ(error_in(closed.procs_files()), EPERM);
  EXPECT_NE(error_in(other.procs_files()), EPERM);
}

TEST_F(InCgroups, VersionTwoClosesOnlyTheListedDevices) {
  if (!version_two()) GTEST_SKIP() << "no version 2 hierarchy can be mounted here";
  const JobCgroup group({parent_}, "job.17.1", "", {0, 0, 0, {"c 1:5 rwm", "b 1:3 rwm"}});
  if (!group.rules_devices()) GTEST_SKIP() << "no BPF device program can be attached here";
  const auto error_opening = [&](const char* device) {
    const pid_t pid = fork();
    if (pid == 0)
      _exit(enter_cgroups(group.procs_files()) && open(device, O_RDWR) >= 0 ? 0 : errno);
    int status = 0;
    waitpid(pid, &status, 0);
    return WEXITSTATUS(status);
  };
  EXPECT_EQ(error_opening("/dev/zero"), EPERM);  // c 1:5
  EXPECT_EQ(error_opening("/dev/null"), 0);      // c 1:3
}

TEST_F(InCgroups, AJobWhoseShepherdDiedIsKilledWithoutAWorker) {
  if (!version_two()) GTEST_SKIP() << "no version 2 hierarchy can be mounted here";
  spec_.cgroups = {parent_};
  script("#!/bin/sh\nsetsid env -i sleep 30 & echo $! > deep\nwait\n");
  launch();
  ASSERT_TRUE(eventually([&] { return pid_in("deep") > 0; }));
  EXPECT_TRUE(kill_abandoned_cgroups(parent_).empty()) << "its shepherd lives";
  kill(pid_, SIGKILL);
  waitpid(std::exchange(pid_, 0), nullptr, 0);
  const std::vector<std::string> abandoned = kill_abandoned_cgroups(parent_);
  ASSERT_EQ(abandoned.size(), 1u);
  EXPECT_TRUE(eventually([&] { return start_ticks(pid_in("deep")) == 0; }));
  EXPECT_TRUE(eventually([&] { return !kill_cgroup(abandoned.front()) && !there_is("job."); }));
}

TEST_F(InCgroups, AJobThatGetsNoCgroupIsGivenBack) {
  spec_.cgroups = {data_ + "/removed"};
  spec_.job.spec.memory_mb = 64;
  script("#!/bin/sh\ntouch ran\n");
  const StatusExit exit = run();
  EXPECT_EQ(exit.outcome, "PENDING");
  EXPECT_NE(exit.message.text().find("cannot create the cgroup"), std::string::npos)
      << exit.message;
  EXPECT_FALSE(exists("ran"));
}

TEST_F(InCgroups, AJobThatCannotEnterItsCgroupIsGivenBack) {
  const std::string dir = data_ + "/" + cgroup_name(data_, "17.1", spec_).job;
  mkdir(dir.c_str(), 0755);
  std::ofstream(dir + "/memory.max") << "";  // and no cgroup.procs
  spec_.cgroups = {data_};
  spec_.job.spec.memory_mb = 64;
  script("#!/bin/sh\ntouch ran\n");
  const StatusExit exit = run();
  EXPECT_EQ(exit.outcome, "PENDING");
  EXPECT_NE(exit.message.text().find("cannot move the job"), std::string::npos) << exit.message;
  EXPECT_FALSE(exists("ran"));
}

// Whatever version this machine has: the kernel keeps the limit, and the job's end says so.
TEST_F(InCgroups, TheKernelEndsAJobThatTakesTooMuchMemory) {
  const std::vector<std::string> parents = find_job_cgroups("");
  if (!JobCgroup(parents, "test." + std::to_string(getpid()), "", {32, 0, 0}).limits_memory())
    GTEST_SKIP() << "no memory group can be made here";
  spec_.cgroups = parents;
  spec_.job.spec.memory_mb = 48;
  script("#!/bin/sh\nhead -c 200M /dev/zero | tail -c 200M > /dev/null\necho survived $?\n");
  const StatusExit exit = run();
  EXPECT_EQ(exit.outcome, "FAILED");
  EXPECT_NE(exit.message.text().find("more than its 48 MiB of memory"), std::string::npos)
      << exit.message;
  EXPECT_GT(exit.peak_memory_kb, 40u * 1024);
  // A forked process starts with its parent's peak, which is large with a sanitizer.
  rusage own{};
  getrusage(RUSAGE_SELF, &own);
  const uint64_t most_kb = std::max<uint64_t>(48 * 1024, own.ru_maxrss) + 16 * 1024;
  EXPECT_LE(exit.peak_memory_kb, most_kb) << "it was kept to its limit";
}

TEST_F(InCgroups, ThePeakOmitsCachedFiles) {
  spec_.cgroups = find_job_cgroups("");
  spec_.job.spec.memory_mb = 1000;
  script("#!/bin/sh\nhead -c 200M /dev/zero > cached; rm cached\n");
  rusage own{};
  getrusage(RUSAGE_SELF, &own);
  struct statfs disk {};
  ASSERT_EQ(statfs(spec_.job.spec.work_dir.c_str(), &disk), 0);
  if (disk.f_type == TMPFS_MAGIC) GTEST_SKIP() << "files are memory here";
  EXPECT_LT(run().peak_memory_kb, static_cast<uint64_t>(own.ru_maxrss) + 50 * 1024);
}

}  // namespace
}  // namespace xce::worker
